//! `/v1/acl/…`.

use serde_json::Value;

use super::jobs::list;
use crate::call::{Query, segment};
use crate::request::{BootstrapRequest, LoginRequest, OidcAuthUrlRequest, OidcCompleteRequest, SecretText};
use crate::view::{
    AclAuthMethodView, AclBindingRuleView, AclPolicyView, AclRoleView, AclTokenView, OidcAuthUrl,
    OneTimeTokenAnswer,
};
use crate::{ApiError, Client, Method, Reply, Request};

/// Requests about who may do what.
#[derive(Clone, Copy, Debug)]
pub struct AclApi<'a> {
    client: &'a Client,
}

impl Client {
    /// Returns the requests about who may do what.
    #[must_use]
    pub fn acl(&self) -> AclApi<'_> {
        AclApi { client: self }
    }
}

impl AclApi<'_> {
    async fn read<T: serde::de::DeserializeOwned>(&self, path: String) -> Result<Reply<T>, ApiError> {
        self.client.json(Request::get(path, Query::default())).await
    }

    async fn write<T: serde::de::DeserializeOwned>(
        &self,
        path: String,
        body: impl serde::Serialize,
    ) -> Result<Reply<T>, ApiError> {
        self.client.json(Request::put(path, Query::default(), body)).await
    }

    async fn delete(&self, path: String) -> Result<Reply<Value>, ApiError> {
        self.client.json(Request::new(Method::DELETE, path, Query::default())).await
    }

    /// Makes a secret that is changed for the caller's token once, and returns it.
    pub async fn one_time_secret(&self) -> Result<String, ApiError> {
        let made: Reply<OneTimeTokenAnswer> =
            self.write("/v1/acl/token/onetime".to_owned(), Value::Null).await?;
        Ok(made.value.one_time_token.one_time_secret_id.0)
    }

    /// Makes the first token; with a secret that is wanted, or a random one.
    pub async fn bootstrap(&self, secret: &str) -> Result<Reply<AclTokenView>, ApiError> {
        let body = BootstrapRequest { bootstrap_secret: SecretText(secret.to_owned()) };
        self.write("/v1/acl/bootstrap".to_owned(), body).await
    }

    /// Lists policies.
    pub async fn policies(&self) -> Result<Reply<Vec<AclPolicyView>>, ApiError> {
        list(self.client, "/v1/acl/policies".to_owned(), Query::default()).await
    }

    /// Lists the policies of the caller's token.
    pub async fn own_policies(&self) -> Result<Reply<Vec<AclPolicyView>>, ApiError> {
        list(self.client, "/v1/acl/policy/self".to_owned(), Query::default()).await
    }

    /// Reads a policy.
    pub async fn policy(&self, name: &str) -> Result<Reply<AclPolicyView>, ApiError> {
        self.read(path("policy", name)).await
    }

    /// Creates or replaces a policy.
    pub async fn apply_policy(&self, name: &str, policy: Value) -> Result<Reply<Value>, ApiError> {
        self.write(path("policy", name), policy).await
    }

    /// Deletes a policy.
    pub async fn delete_policy(&self, name: &str) -> Result<Reply<Value>, ApiError> {
        self.delete(path("policy", name)).await
    }

    /// Lists tokens, without secrets.
    pub async fn tokens(&self) -> Result<Reply<Vec<AclTokenView>>, ApiError> {
        list(self.client, "/v1/acl/tokens".to_owned(), Query::default()).await
    }

    /// Reads a token by its public id; `self` is the caller's.
    pub async fn token(&self, accessor: &str) -> Result<Reply<AclTokenView>, ApiError> {
        self.read(path("token", accessor)).await
    }

    /// Creates a token, or changes the one whose public id is given.
    pub async fn write_token(
        &self,
        accessor: Option<&str>,
        token: Value,
    ) -> Result<Reply<AclTokenView>, ApiError> {
        self.write(accessor.map_or("/v1/acl/token".to_owned(), |id| path("token", id)), token).await
    }

    /// Deletes a token.
    pub async fn delete_token(&self, accessor: &str) -> Result<Reply<Value>, ApiError> {
        self.delete(path("token", accessor)).await
    }

    /// Lists roles.
    pub async fn roles(&self) -> Result<Reply<Vec<AclRoleView>>, ApiError> {
        list(self.client, "/v1/acl/roles".to_owned(), Query::default()).await
    }

    /// Reads a role by its id.
    pub async fn role(&self, id: &str) -> Result<Reply<AclRoleView>, ApiError> {
        self.read(path("role", id)).await
    }

    /// Reads a role by its name.
    pub async fn role_named(&self, name: &str) -> Result<Reply<AclRoleView>, ApiError> {
        self.read(path("role/name", name)).await
    }

    /// Creates a role, or changes the one whose id is given.
    pub async fn write_role(&self, id: Option<&str>, role: Value) -> Result<Reply<AclRoleView>, ApiError> {
        self.write(id.map_or("/v1/acl/role".to_owned(), |id| path("role", id)), role).await
    }

    /// Deletes a role.
    pub async fn delete_role(&self, id: &str) -> Result<Reply<Value>, ApiError> {
        self.delete(path("role", id)).await
    }

    /// Lists the ways to log in.
    pub async fn auth_methods(&self) -> Result<Reply<Vec<AclAuthMethodView>>, ApiError> {
        list(self.client, "/v1/acl/auth-methods".to_owned(), Query::default()).await
    }

    /// Reads a way to log in.
    pub async fn auth_method(&self, name: &str) -> Result<Reply<AclAuthMethodView>, ApiError> {
        self.read(path("auth-method", name)).await
    }

    /// Creates a way to log in, or changes the one whose name is given.
    pub async fn write_auth_method(
        &self,
        name: Option<&str>,
        method: Value,
    ) -> Result<Reply<AclAuthMethodView>, ApiError> {
        self.write(name.map_or("/v1/acl/auth-method".to_owned(), |name| path("auth-method", name)), method)
            .await
    }

    /// Deletes a way to log in.
    pub async fn delete_auth_method(&self, name: &str) -> Result<Reply<Value>, ApiError> {
        self.delete(path("auth-method", name)).await
    }

    /// Lists binding rules.
    pub async fn binding_rules(&self) -> Result<Reply<Vec<AclBindingRuleView>>, ApiError> {
        list(self.client, "/v1/acl/binding-rules".to_owned(), Query::default()).await
    }

    /// Reads a binding rule.
    pub async fn binding_rule(&self, id: &str) -> Result<Reply<AclBindingRuleView>, ApiError> {
        self.read(path("binding-rule", id)).await
    }

    /// Creates a binding rule, or changes the one whose id is given.
    pub async fn write_binding_rule(
        &self,
        id: Option<&str>,
        rule: Value,
    ) -> Result<Reply<AclBindingRuleView>, ApiError> {
        self.write(id.map_or("/v1/acl/binding-rule".to_owned(), |id| path("binding-rule", id)), rule).await
    }

    /// Deletes a binding rule.
    pub async fn delete_binding_rule(&self, id: &str) -> Result<Reply<Value>, ApiError> {
        self.delete(path("binding-rule", id)).await
    }

    /// Logs in with the token of somebody whom a way to log in trusts.
    pub async fn login(&self, method: &str, token: &str) -> Result<Reply<AclTokenView>, ApiError> {
        let body =
            LoginRequest { auth_method_name: method.to_owned(), login_token: SecretText(token.to_owned()) };
        self.write("/v1/acl/login".to_owned(), body).await
    }

    /// Returns where a person logs in with a browser, and is sent back from to `redirect`.
    pub async fn oidc_url(
        &self,
        method: &str,
        redirect: &str,
        nonce: &str,
    ) -> Result<Reply<String>, ApiError> {
        let body = OidcAuthUrlRequest {
            auth_method_name: method.to_owned(),
            redirect_uri: redirect.to_owned(),
            client_nonce: SecretText(nonce.to_owned()),
        };
        let reply: Reply<OidcAuthUrl> = self.write("/v1/acl/oidc/auth-url".to_owned(), body).await?;
        Ok(Reply { value: reply.value.auth_url, raw: reply.raw, meta: reply.meta })
    }

    /// Finishes a login with the state and the code that the browser came back with.
    pub async fn finish_oidc(
        &self,
        method: &str,
        redirect: &str,
        nonce: &str,
        [state, code]: [&str; 2],
    ) -> Result<Reply<AclTokenView>, ApiError> {
        let body = OidcCompleteRequest {
            auth_method_name: method.to_owned(),
            redirect_uri: redirect.to_owned(),
            client_nonce: SecretText(nonce.to_owned()),
            state: state.to_owned(),
            code: SecretText(code.to_owned()),
        };
        self.write("/v1/acl/oidc/complete-auth".to_owned(), body).await
    }
}

fn path(noun: &str, name: &str) -> String {
    format!("/v1/acl/{noun}/{}", segment(name))
}
