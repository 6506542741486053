//! Commands of saved contexts.

mod add;
mod list;
mod remove;
mod switch;

frontend::subcommands! {
    /// The subcommands of `context`.
    #[derive(clap::Subcommand, Debug)]
    pub(crate) enum ContextCommand {
        Add(Box<add::AddArgs>),
        List(list::ListArgs),
        Remove(remove::RemoveArgs),
        Use(switch::UseArgs),
    }
}
