//! Commands for ACL policies, roles, tokens, auth methods and binding rules.

mod auth_method;
mod binding_rule;
mod bootstrap;
mod policy;
mod role;
mod token;

use frontend::subcommands;

subcommands! {
    /// The subcommands of `acl`.
    #[derive(clap::Subcommand, Debug)]
    pub(super) enum AclCommand {
        Bootstrap(bootstrap::BootstrapArgs),
        /// Work with ACL policies
        #[command(subcommand)]
        Policy(policy::PolicyCommand),
        /// Work with ACL roles, which group policies
        #[command(subcommand)]
        Role(role::RoleCommand),
        /// Work with tokens
        #[command(subcommand)]
        Token(token::TokenCommand),
        /// Work with auth methods: logins by OIDC or JWT
        #[command(subcommand)]
        AuthMethod(auth_method::AuthMethodCommand),
        /// Work with binding rules, which grant rights at login
        #[command(subcommand)]
        BindingRule(binding_rule::BindingRuleCommand),
    }
}
