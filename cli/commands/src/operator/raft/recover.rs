//! `operator raft recover`.

use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};
use std::path::PathBuf;

use frontend::format::NONE;
use frontend::{CommandError, CommandResult, Context, Exit};
use serde_json::{Value, json};
use server::{AskedPeer, ProbeResult, Recovery};
use trust::certificates;
use wire::{Credentials, Endpoint, EndpointConfig, Region, Role, with_causes};

/// Recover a server whose peers are permanently lost
///
/// Use this when the cluster has no leader because most of its servers are lost for good. If they can come back, start
/// them instead: then no data is lost.
///
/// Stop the agent of the surviving server, run this command on its host, and start the agent again. The command shows
/// what will be lost and asks for confirmation. It refuses to run while a server that would be removed still answers.
/// Running tasks are not touched.
///
/// If several servers survive, name the others with -keep: stop their agents, run the command on each of them, and
/// start them again. The one with the newest log becomes the leader.
///
/// Then replace the lost servers with new ones that have empty data directories; they join automatically. A lost server
/// that comes back is rejected, and tells you what to do.
#[derive(clap::Args, Debug)]
pub(crate) struct RecoverArgs {
    /// Configuration file or folder of the server's agent; may be repeated
    #[arg(long, value_name = "path")]
    config: Vec<PathBuf>,

    /// Data directory of the agent, if there is no configuration file. The other servers cannot be identified in that
    /// case, so nothing may be answering at their addresses
    #[arg(long, value_name = "dir", conflicts_with = "config")]
    data_dir: Option<PathBuf>,

    /// Name, ID or address of another surviving server; may be repeated
    #[arg(long, value_name = "server")]
    keep: Vec<String>,

    /// Do not ask for confirmation
    #[arg(long)]
    yes: bool,
}

impl RecoverArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        if self.config.is_empty() && self.data_dir.is_none() {
            return Err(CommandError::usage(
                "Give the configuration of the server's agent with -config, or its -data-dir",
            ));
        }
        let (credentials, dir) = match &self.data_dir {
            Some(dir) => (None, dir.clone()),
            None => {
                let server = context.agent_host.server(&self.config).map_err(|error| failed(&*error))?;
                (Some(server.credentials), server.raft_dir)
            }
        };
        let recovery = Recovery::plan(&dir, &self.keep).map_err(|error| match error.process() {
            Some(pid) => failed(&error).hint(format!("Stop the agent first: it is process {pid}.")),
            None => failed(&error),
        })?;
        context.ui.warn("Asking the other servers whether they are there...");
        let credentials = credentials.transpose().map_err(|error| failed(&*error))?;
        let found = look_around(&recovery, credentials).await?;
        let description = describe(&recovery, &found, context);
        // Nobody should confirm without having seen what is lost.
        if context.ui.is_json() && !self.yes {
            context.ui.warn(&description);
        }
        context.ui.print(&description);
        if let Some(objection) = recovery.objection(&found) {
            let failed = CommandError::failed(format!("Not recovered: {objection}."));
            return Err(match self.data_dir {
                None => failed,
                Some(_) => failed
                    .hint("With -config instead of -data-dir the other servers can be asked who they are."),
            });
        }
        let question =
            format!("Have {} go on without the servers that are given up?", recovery.this.info.name);
        if !self.yes && !context.ui.confirm(&question) {
            context.ui.report("Nothing was changed", &json!({ "Canceled": true }));
            return Ok(Exit::FAILED);
        }
        recovery.carry_out().await.map_err(|error| failed(&error))?;
        let next = if recovery.kept.len() > 1 {
            "Run the same command on the other servers that are kept, and then start the agents of all"
        } else {
            "Start its agent, and then new servers with empty data directories"
        };
        context.ui.report(&format!("Recovered {}. {next}.", recovery.this.info.name), &document(&recovery));
        Ok(Exit::OK)
    }
}

/// Shows what a recovery keeps and what is lost.
fn describe(recovery: &Recovery, peers: &[AskedPeer], context: &Context<'_>) -> String {
    let Recovery { this, last: (index, term), uncertain, .. } = recovery;
    let written = recovery.written.map_or_else(
        || NONE.to_owned(),
        |time| format!("{} ({})", context.clock.absolute(time.0), context.clock.relative(time.0)),
    );
    let mut text = format!(
        "Server       = {}\nDirectory    = {}\nLast entry   = {index} of term {term}\nLast change  = {written}\n\
         Unconfirmed  = {uncertain} of the last entries; they count from now on\n",
        this.info.name,
        recovery.path.display()
    );
    for (title, group) in [
        ("Goes on", &recovery.kept),
        ("Is given up, with whatever was written after the last entry above", &recovery.dropped),
    ] {
        text += &format!("\n{title}:\n");
        for member in group.iter().map(|one| &one.member) {
            let asked = peers.iter().find(|one| one.member.id == member.id);
            let state = asked.map_or_else(|| "this server".to_owned(), |one| state(&one.found));
            text += &format!("  {}  {}  {}  {state}\n", member.info.name, member.id, member.info.address);
        }
    }
    if !recovery.lost_keys.is_empty() {
        let keys = recovery.lost_keys.join(", ");
        text += &format!(
            "\nOnly the lost servers had the root keys {keys}: what these encrypt cannot be read any more.\n"
        );
    }
    text
}

fn document(recovery: &Recovery) -> Value {
    let [kept, dropped] = [&recovery.kept, &recovery.dropped].map(|servers| {
        let members = servers.iter().map(|server| &server.member);
        members
            .map(|member| json!({ "ID": member.id.to_string(), "Name": member.info.name }))
            .collect::<Value>()
    });
    let (index, term) = recovery.last;

    json!({
        "Server": recovery.this.info.name, "LastIndex": index, "LastTerm": term, "Unconfirmed": recovery.uncertain,
        "Kept": kept, "Dropped": dropped, "LostRootKeys": recovery.lost_keys,
    })
}

fn state(found: &ProbeResult) -> String {
    match found {
        ProbeResult::Nothing => "does not answer".to_owned(),
        ProbeResult::Itself(0) => "answers".to_owned(),
        ProbeResult::Itself(last) => format!("answers; its last entry is {last}"),
        ProbeResult::NewServer => "does not answer; a new server waits at its address".to_owned(),
        ProbeResult::Successor(name) => format!("was replaced by {name}"),
        ProbeResult::Unknown(_) => "something answers there".to_owned(),
    }
}

/// Looks which other servers of a group answer. Without a configuration they can be met, but not asked who they are unless
/// they take anybody's certificate.
async fn look_around(
    recovery: &Recovery,
    credentials: Option<Credentials>,
) -> Result<Vec<AskedPeer>, CommandError> {
    let region = Region::new(&recovery.region).map_err(|error| failed(&error))?;
    let credentials = match credentials {
        Some(credentials) => credentials,
        None => certificates::everybodys_ca()
            .and_then(|ca| certificates::issue(&ca, Role::Server, &region))
            .map_err(|error| failed(&error))?,
    };
    let is_v6 = |address: &str| address.parse::<SocketAddr>().is_ok_and(|address| address.is_ipv6());
    let any: SocketAddr = if is_v6(&recovery.this.info.address) {
        (Ipv6Addr::UNSPECIFIED, 0).into()
    } else {
        (Ipv4Addr::UNSPECIFIED, 0).into()
    };
    let endpoint = Endpoint::dial_only(EndpointConfig::new(any), &credentials).map_err(|error| {
        CommandError::failed(format!(
            "Error recovering the server: cannot open a port on {any}: {}",
            with_causes(&error)
        ))
    })?;
    Ok(recovery.look_around(&endpoint, &region).await)
}

fn failed(error: &(dyn std::error::Error + 'static)) -> CommandError {
    CommandError::failed(format!("Error recovering the server: {}", with_causes(error)))
}
