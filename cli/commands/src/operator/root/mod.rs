//! Root keys: what seals variables and signs the identities of tasks.

mod list;
mod remove;
mod rotate;

use api::view::RootKeyView;
use frontend::Context;
use frontend::format::{Length, Table};
use frontend::subcommands;

subcommands! {
    /// The subcommands of `operator root`.
    #[derive(clap::Subcommand, Debug)]
    pub(crate) enum RootCommand {
        /// Work with the root keyring
        #[command(subcommand)]
        Keyring(KeyringCommand),
    }
}

subcommands! {
    /// The subcommands of `operator root keyring`.
    #[derive(clap::Subcommand, Debug)]
    pub(crate) enum KeyringCommand {
        List(list::ListArgs),
        Remove(remove::RemoveArgs),
        Rotate(rotate::RotateArgs),
    }
}

fn table(context: &Context<'_>, keys: &[RootKeyView], length: Length) -> String {
    let mut table = Table::new(&["Key", "State", "Create Time", "Publish Time"]);
    for key in keys {
        table.row([
            length.id(&key.key_id).to_owned(),
            key.state.clone(),
            context.clock.absolute(key.create_time),
            context.clock.absolute(key.publish_time),
        ]);
    }
    table.render()
}
