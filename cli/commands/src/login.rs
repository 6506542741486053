//! `login`.

use std::time::Duration;

use api::view::{AclAuthMethodView, AclTokenView};
use api::{ApiError, Client, Reply};
use frontend::Context;
use frontend::GlobalArgs;
use frontend::format::OutputArgs;
use frontend::{CommandError, CommandResult, Exit};
use text::query_pairs;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpStream};

use super::show;

/// The time a user has to log in at the issuer.
const LOGIN_TIMEOUT: Duration = Duration::from_secs(300);
/// Longest line of a browser's request, in bytes.
const MAX_LINE: u64 = 16 << 10;

/// Log in and get an ACL token
///
/// Methods of type OIDC need a browser on this machine; those of type JWT take -login-token.
#[derive(clap::Args, Debug)]
pub(crate) struct LoginArgs {
    #[command(flatten)]
    global: GlobalArgs,
    #[command(flatten)]
    output: OutputArgs,

    /// Name of the auth method. Default: the default auth method
    #[arg(long, value_name = "name")]
    method: Option<String>,

    /// Token from the identity provider, for methods of type JWT
    #[arg(long, value_name = "token")]
    login_token: Option<String>,

    /// Local address that the browser is redirected to, for methods of type OIDC. Default: 127.0.0.1:4649 or
    /// localhost:4649, whichever the method allows
    #[arg(long, value_name = "addr")]
    oidc_callback_addr: Option<String>,
}

impl LoginArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        self.output.check()?;
        let client = context.client(&self.global)?;
        let asked = client.acl().auth_methods().await;
        let methods = asked.map_err(|error| CommandError::request("listing ACL auth methods", &error))?.value;
        let method = self.find(&methods)?;
        let reply = if method.r#type == "OIDC" {
            self.with_browser(context, &client, &method.name).await?
        } else {
            let none = || CommandError::usage("Error: methods of type JWT need -login-token");
            let token = self.login_token.as_deref().ok_or_else(none)?;
            let asked = client.acl().login(&method.name, token).await;
            asked.map_err(|error| CommandError::request("performing login", &error))?
        };
        if self.output.is_machine() {
            return self.output.print_data(context.ui, &reply.raw);
        }
        let (kind, name) = (&method.r#type, &method.name);
        let token = show::acl_token(&reply.value);
        context.ui.print(&format!("Successfully logged in via {kind} and {name}\n\n{token}"));
        Ok(Exit::OK)
    }

    fn find<'a>(&self, methods: &'a [AclAuthMethodView]) -> Result<&'a AclAuthMethodView, CommandError> {
        match &self.method {
            Some(name) => methods.iter().find(|method| method.name == *name).ok_or_else(|| {
                CommandError::not_found(format!("Error: method {name} not found in the state store. "))
            }),
            None => methods.iter().find(|method| method.default).ok_or_else(|| {
                CommandError::usage("Error: no default ACL auth method; name one with -method")
            }),
        }
    }

    /// Sends the person to the issuer and waits until the browser comes back with a code.
    async fn with_browser(
        &self,
        context: &Context<'_>,
        client: &Client,
        method: &str,
    ) -> Result<Reply<AclTokenView>, CommandError> {
        let address = self.oidc_callback_addr.as_deref().unwrap_or("127.0.0.1:4649");
        let listener = TcpListener::bind(address)
            .await
            .map_err(|error| CommandError::failed(format!("Error listening on {address}: {error}")))?;
        let mut redirect = format!("http://{address}/oidc/callback");
        let nonce = uuid::Uuid::new_v4().to_string();
        let mut reply = client.acl().oidc_url(method, &redirect, &nonce).await;
        // Methods that were made for Nomad allow only this name, and their settings cannot be read before the login.
        if reply.is_err() && self.oidc_callback_addr.is_none() {
            "http://localhost:4649/oidc/callback".clone_into(&mut redirect);
            let second = client.acl().oidc_url(method, &redirect, &nonce).await;
            // Either may hold the cause, so both are shown.
            if let (Err(first), Err(second)) = (&reply, &second)
                && first.status() == second.status()
            {
                context.ui.warn(&format!("The attempt with {address} failed: {first}"));
            }
            reply = better_reply(reply, second);
        }
        let url =
            reply.map_err(|error| CommandError::request("getting the address of the issuer", &error))?;
        context.ui.warn(&format!("Open this address in a browser to log in:\n\n    {}\n", url.value));
        let late = |_| CommandError::failed("Error: nobody logged in within five minutes");
        let outcome = tokio::time::timeout(LOGIN_TIMEOUT, callback(&listener)).await.map_err(late)?;
        let Grant { state, code } = outcome.map_err(CommandError::because)?;
        let asked = client.acl().finish_oidc(method, &redirect, &nonce, [&state, &code]).await;
        asked.map_err(|error| CommandError::request("performing login", &error))
    }
}

/// Chooses between the replies for two redirect URIs. A URI that is not allowed gets status 400, which says less than
/// any other failure.
fn better_reply<T>(first: Result<T, ApiError>, second: Result<T, ApiError>) -> Result<T, ApiError> {
    let is_refused =
        |reply: &Result<T, ApiError>| reply.as_ref().err().and_then(ApiError::status) == Some(400);
    if is_refused(&second) && !is_refused(&first) { first } else { second }
}

/// The parameters with which the identity provider confirms a login.
#[derive(Debug)]
struct Grant {
    state: String,
    code: String,
}

/// The identity provider's error code and description.
#[derive(Debug, thiserror::Error)]
#[error("the identity provider refused the login: {0}")]
struct Refusal(String);

/// Waits for a browser with the provider's decision; other requests are told that there is nothing.
async fn callback(listener: &TcpListener) -> Result<Grant, Refusal> {
    loop {
        let Ok((mut stream, _)) = listener.accept().await else { continue };
        let found = read_decision(&mut stream).await;
        let (status, text) = match found {
            Some(Ok(_)) => ("200 OK", "You can close this window. The terminal shows the result."),
            Some(Err(_)) => ("403 Forbidden", "The login was refused. The terminal shows the reason."),
            None => ("404 Not Found", "There is nothing here."),
        };
        let answer = format!(
            "HTTP/1.1 {status}\r\nContent-Type: text/plain\r\nContent-Length: {}\r\nConnection: close\r\n\r\n{text}",
            text.len()
        );
        // The login goes on whether or not the browser reads it.
        let _ = stream.write_all(answer.as_bytes()).await;
        if let Some(found) = found {
            return found;
        }
    }
}

async fn read_decision(stream: &mut TcpStream) -> Option<Result<Grant, Refusal>> {
    let mut line = String::new();
    let mut head = BufReader::new(tokio::io::AsyncReadExt::take(stream, MAX_LINE));
    let read = tokio::time::timeout(Duration::from_secs(5), head.read_line(&mut line)).await;
    read.ok()?.ok()?;
    let target = line.strip_prefix("GET ")?.split(' ').next()?;
    let query = target.strip_prefix("/oidc/callback?")?;
    let value = |wanted: &str| Some(query_pairs(query).find(|(name, _)| name == wanted)?.1.into_owned());

    let Some(error) = value("error").filter(|error| !error.is_empty()) else {
        return Some(Ok(Grant { state: value("state")?, code: value("code")? }));
    };
    let reason = match value("error_description") {
        Some(description) => format!("{error} ({description})"),
        None => error,
    };
    // Any web page can send this text, so it must not control the terminal.
    Some(Err(Refusal(reason.replace(char::is_control, " "))))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the outcome of a login whose callback is visited with these queries, in order.
    async fn outcome(queries: &[&str]) -> Result<Grant, Refusal> {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        for query in queries {
            let mut browser = TcpStream::connect(listener.local_addr().unwrap()).await.unwrap();
            browser
                .write_all(format!("GET /oidc/callback?{query} HTTP/1.1\r\n\r\n").as_bytes())
                .await
                .unwrap();
        }
        callback(&listener).await
    }

    #[test]
    fn an_outage_is_reported_whichever_redirect_uri_is_allowed() {
        for replies in [[(400, "unauthorized"), (500, "down")], [(500, "down"), (400, "unauthorized")]] {
            let [first, second] = replies
                .map(|(status, text)| Err(ApiError::Status { status, kind: None, text: text.to_owned() }));
            assert_eq!(better_reply::<()>(first, second).unwrap_err().body(), Some("down"));
        }
    }

    #[tokio::test]
    async fn a_refusal_ends_the_login_with_its_reason() {
        let queries = ["error=access_denied&error_description=Not+in%1Bops&state=s", "state=s&code=c"];
        assert_eq!(
            outcome(&queries).await.unwrap_err().to_string(),
            "the identity provider refused the login: access_denied (Not in ops)"
        );
    }

    #[tokio::test]
    async fn a_request_without_a_decision_is_ignored() {
        assert_eq!(outcome(&["state=s", "state=s&code=c"]).await.unwrap().code, "c");
    }
}
