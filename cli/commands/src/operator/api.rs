//! `operator api`.

use api::{ApiError, Body, Method, Query, Request, Response};
use frontend::Context;
use frontend::GlobalArgs;
use frontend::format::JsonLines;
use frontend::{CommandError, CommandResult, Exit, Ui, shell_quote};
use serde_json::json;

/// Largest body that is read from stdin, in bytes.
const MAX_BODY: u64 = 64 << 20;
/// Largest text of an error that becomes a document, in bytes.
const MAX_ERROR: usize = 1 << 20;

/// Send any request to the API
///
/// Prints the response body. The exit code is 0 for any response, unless -fail is given. A file or pipe on stdin becomes
/// the body of a PUT, POST or PATCH. Without -X, the method is POST if there is a body and GET otherwise.
#[derive(clap::Args, Debug)]
pub(crate) struct ApiArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// HTTP method
    #[arg(long = "X", value_name = "method")]
    method: Option<String>,

    /// Header, such as 'Accept: text/plain'. May be repeated
    #[arg(long = "H", value_name = "header", action = clap::ArgAction::Append)]
    headers: Vec<String>,

    /// Filter expression
    #[arg(long, value_name = "expression")]
    filter: Option<String>,

    /// Exit with 1 if the status is 400 or more, and print the response to stderr
    #[arg(long)]
    fail: bool,

    /// Print a curl command instead of sending the request
    #[arg(long)]
    dryrun: bool,

    /// Also print the status and headers, to stderr
    #[arg(long)]
    verbose: bool,

    /// Path such as /v1/jobs
    #[arg(value_name = "path")]
    path: String,
}

impl ApiArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let client = context.client(&self.global)?;
        let request = self.request(context)?;
        if self.dryrun {
            let address = context.http_address(&client);
            let mut headers: String =
                self.headers.iter().map(|header| format!(" -H {}", shell_quote(header))).collect();
            if client.config().token.is_some() {
                // The secret itself is not for the history of a shell.
                headers.push_str(" -H \"X-Nomad-Token: $NOMAD_TOKEN\"");
            }
            let url = format!("{address}{}", client.path_and_query(&request));
            let curl = format!("curl -X {}{headers} {}", request.method, shell_quote(&url));
            context
                .ui
                .report(&curl, &json!({ "Method": request.method.as_str(), "URL": url, "Command": curl }));
            return Ok(Exit::OK);
        }
        let failed = |error| CommandError::request("performing request", &error);
        let mut response = client.send(request).await.map_err(failed)?;
        if self.verbose {
            context.ui.warn(&format!("< HTTP {}", response.status));
            for (name, value) in &response.headers {
                context.ui.warn(&format!("< {name}: {}", String::from_utf8_lossy(value.as_bytes())));
            }
        }

        if response.status >= 400 && self.fail {
            response = response.checked().await.map_err(failed)?;
        }
        print_body(response, context.ui).await.map_err(failed)?;
        Ok(Exit::OK)
    }

    fn request(&self, context: &Context<'_>) -> Result<Request, CommandError> {
        let has_body = |name: &str| ["PUT", "POST", "PATCH"].iter().any(|one| one.eq_ignore_ascii_case(name));
        let body = if self.method.as_deref().is_none_or(has_body) && context.ui.has_input() {
            let read = context.ui.read_input(MAX_BODY);
            Some(read.map_err(|error| CommandError::io(format!("Error reading stdin: {error}")))?)
        } else {
            None
        };
        let method = match (&self.method, &body) {
            (Some(name), _) => Method::from_bytes(name.to_ascii_uppercase().as_bytes())
                .map_err(|_| CommandError::usage(format!("{name:?} is not a valid HTTP method")))?,
            (None, Some(_)) => Method::POST,
            (None, None) => Method::GET,
        };
        let slash = if self.path.starts_with('/') { "" } else { "/" };
        let query = Query { filter: self.filter.clone(), ..Query::default() };
        let mut request = Request::new(method, format!("{slash}{}", self.path), query);
        request.body = body.map_or(Body::Empty, Body::Bytes);
        for header in &self.headers {
            let Some((name, value)) = header.split_once(':') else {
                return Err(CommandError::usage(format!(
                    "{header:?} is not a valid header: expected 'Name: value'"
                )));
            };
            request.headers.push((name.trim().to_owned(), value.trim().to_owned()));
        }
        Ok(request)
    }
}

/// Prints a body as it arrives. With JSON output, one that is not JSON is wrapped.
async fn print_body(mut response: Response, ui: &Ui) -> Result<(), ApiError> {
    let status = response.status;
    let content_type = response.headers.get("content-type").and_then(|value| value.to_str().ok());
    let is_wrapped = ui.is_json() && !content_type.is_some_and(|name| name.contains("json"));
    if is_wrapped && status >= 400 {
        let body = response.collect(MAX_ERROR).await?;
        ui.document(&json!({ "Status": status, "Body": String::from_utf8_lossy(&body) }));
        return Ok(());
    }

    let mut lines = JsonLines::new(ui, json!({ "Status": status }));
    let mut last_byte = None;
    while !ui.is_closed()
        && let Some(bytes) = response.chunk().await?
    {
        if is_wrapped {
            lines.push(&bytes)
        } else {
            ui.raw_out(&bytes)
        }
        last_byte = bytes.last().copied().or(last_byte);
    }
    lines.finish();

    match last_byte {
        None => ui.document(&json!({ "Status": status, "Body": "" })),
        Some(byte) if byte != b'\n' && !is_wrapped && (ui.is_terminal() || ui.is_json()) => ui.raw_out(b"\n"),
        Some(_) => {}
    }
    Ok(())
}
