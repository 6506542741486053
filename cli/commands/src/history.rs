//! `history`.

use api::Query;
use api::view::HistoryRecord;
use frontend::format::{Clock, OutputArgs, Table};
use frontend::{CommandError, CommandResult, Context, GlobalArgs};
use serde_json::Value;

/// A busy cluster may answer with short pages; so many are read for one list.
const MAX_PAGES: usize = 100;

/// Show what happened, who did it and why
///
/// Without arguments, lists the changes and problems of the whole cluster, as far as the token may see them. With
/// 'job ID' or 'node NAME', also lists their allocations. With 'alloc ID', gives the chain of causes: why the allocation
/// and those that it replaced were placed, and how they ended. The history outlives garbage collection and purges.
#[derive(clap::Args, Debug)]
pub(crate) struct HistoryArgs {
    #[command(flatten)]
    global: GlobalArgs,
    #[command(flatten)]
    output: OutputArgs,

    /// Start of the time range: a duration before now such as 12h or 7d, or a time such as 2026-01-31T22:00:00Z
    #[arg(long, value_name = "time")]
    since: Option<String>,

    /// End of the time range, written in the same way
    #[arg(long, value_name = "time")]
    until: Option<String>,

    /// Show only what went wrong
    #[arg(long)]
    problems: bool,

    /// Show only what somebody requested
    #[arg(long, conflicts_with = "problems")]
    requests: bool,

    /// Show only records that contain all of these words
    #[arg(long, value_name = "words")]
    search: Option<String>,

    /// Show at most this many records, the newest
    #[arg(long, value_name = "count", default_value = "100", value_parser = clap::value_parser!(u32).range(1..))]
    limit: u32,

    /// Go on with older records, by the token that the last list ended with
    #[arg(long, value_name = "token")]
    page_token: Option<String>,

    /// Kind of object: job, node or alloc
    #[arg(value_name = "kind", value_parser = ["job", "node", "alloc"], requires = "id")]
    kind: Option<String>,

    /// Job ID, node name, or the first digits of a node or allocation ID
    #[arg(value_name = "id")]
    id: Option<String>,
}

impl HistoryArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        self.output.check()?;
        let (mut query, mut client) = (self.query()?, context.client(&self.global)?);
        // A job's ID means nothing without its namespace; everything else is looked for in all.
        if client.config().namespace.is_none() && self.kind.as_deref() != Some("job") {
            client = client.scoped(None, Some("*"));
        }

        let (mut records, mut documents) = (Vec::new(), Vec::new());
        for _ in 0..MAX_PAGES {
            query.per_page = self.limit.saturating_sub(u32::try_from(records.len()).unwrap_or(u32::MAX));
            if query.per_page == 0 {
                break;
            }
            let page = client.history(query.clone()).await;
            let page = page.map_err(|error| CommandError::request("querying the history", &error))?;
            records.extend(page.value);
            documents.extend(page.raw.as_array().into_iter().flatten().cloned());
            query.next_token = Some(page.meta.next_token).filter(|token| !token.is_empty());
            if query.next_token.is_none() {
                break;
            }
        }

        if let Some(token) = &query.next_token {
            context.ui.warn(&format!("There are older records: raise -limit, or add -page-token {token}"));
        }
        documents.reverse();
        self.output.print(context.ui, &Value::Array(documents), || table(&records, context.clock))
    }

    fn query(&self) -> Result<Query, CommandError> {
        let flag = |is_set: bool| is_set.then(|| "true".to_owned());
        let filters = [
            ("since", self.since.clone()),
            ("until", self.until.clone()),
            ("search", self.search.clone()),
            ("problems", flag(self.problems)),
            ("requests", flag(self.requests)),
        ];
        let mut params: Vec<_> =
            filters.into_iter().filter_map(|(name, value)| Some((name, value?))).collect();

        let id = self.id.clone().unwrap_or_default();
        match self.kind.as_deref() {
            None => {}
            Some(_) if id.is_empty() => return Err(CommandError::usage("The ID must not be empty.")),
            Some("job") => params.push(("job", id)),
            Some("node") => params.push(("node", id)),
            // Its causes may be older than the range, which is therefore accepted but cuts nothing off.
            Some(_) if params.iter().all(|(name, _)| *name == "since") => params.push(("alloc", id)),
            Some(_) => {
                return Err(CommandError::usage(
                    "The chain of an allocation is shown whole, and takes no filter.",
                ));
            }
        }
        Ok(Query { params, next_token: self.page_token.clone(), ..Query::default() })
    }
}

/// Takes the newest record first, and shows it last.
fn table(records: &[HistoryRecord], clock: &Clock) -> String {
    if records.is_empty() {
        return "No records".to_owned();
    }

    let with_namespace = records.iter().any(|record| !matches!(record.namespace.as_str(), "" | "default"));
    let mut table = Table::with_blanks(&["Time", "Subject", "By", "Event"]);
    for record in records.iter().rev() {
        let name =
            if record.child_id.is_empty() || record.count > 1 { &record.name } else { &record.child_id };
        let namespace = if with_namespace && !record.namespace.is_empty() && record.kind != "namespace" {
            format!("@{}", record.namespace)
        } else {
            String::new()
        };
        let mut event = record.message.replace(char::is_control, " ");
        if record.count > 1 {
            event = format!("{event} [{} times since {}]", record.count, clock.absolute(record.first_time));
        }
        let author = if record.author.is_empty() { "-" } else { &record.author };
        table.row([
            clock.absolute(record.time),
            format!("{} {name}{namespace}", record.kind),
            author.to_owned(),
            event,
        ]);
    }
    table.render()
}
