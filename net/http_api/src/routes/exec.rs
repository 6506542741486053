//! `/v1/client/allocation/:id/exec` and `/v1/job/*id/action`: commands in running tasks, over a WebSocket.
//!
//! The agent that is asked accepts the WebSocket, checks the caller and finds the node; what is wrong is said in the
//! close frame, since clients read no other answer. It ends the session when the caller loses the right to it.
//! A write to the same paths is ours: the same session over plain HTTP (see `exec::plain`).

use axum::extract::FromRequestParts as _;
use axum::extract::ws::{Message, WebSocket, WebSocketUpgrade};
use futures::future::BoxFuture;
use http::header::{self, HeaderValue};
use http::{HeaderName, Uri};
use model::{Alloc, AllocId, ClientStatus, DriverInfo};
use text::percent_encode;

use super::locate::{CallTarget, alloc_id, namespace_of, place, unknown_alloc};
use super::reading::job_key;
use crate::answer::ReplyBody;
use crate::authorize::{Capability, On, Scope, TOKEN_HEADER, Token};
use crate::cluster::Cluster;
use crate::exec::{MAX_MESSAGE, Manner, Owner, Sessions, attend, handshake, refuse, relay};
use crate::route::{Filter, Method, Reach, handler};
use crate::screen::emulate;
use crate::{ApiError, Call, ErrorKind, Reply, Route, body};

/// The further right that a command needs in a task that sees the whole host.
const ON_HOST: Capability = Capability::Namespace("alloc-node-exec");
/// Longest time that a client may take for its handshake.
const HANDSHAKE_LIMIT: std::time::Duration = std::time::Duration::from_secs(10);
/// The reason in the close frame of a session that its token no longer allows.
const REVOKED: &str = "Permission denied: the token has expired, was deleted or has lost its rights";
/// The media type of a session over plain HTTP.
const FRAMES: &str = "application/x-ndjson";

/// The endpoints of commands in tasks.
pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    let sessions = Sessions::default();
    let route = |path, reach, find: Find<C>, parameters: &[&'static str]| {
        let sessions = sessions.clone();
        Route {
            method: Method::GetOrWrite,
            path,
            capability: &[Capability::Namespace("alloc-exec")],
            scope: Scope::Object,
            filter: Filter::None,
            reach,
            handler: handler(move |call| begin::<C>(call, sessions.clone(), find))
                .produces(FRAMES)
                .never_blocks()
                .texts(parameters)
                .texts(&["task", "session"])
                .flags(&["tty", "ws_handshake", "prompt", "screen"]),
        }
    };
    vec![
        route("/v1/client/allocation/:id/exec", Reach::Agent, exec::<C>, &["command"]),
        route("/v1/job/*id/action", Reach::Region, action::<C>, &["action", "allocID", "group"]),
    ]
}

async fn begin<C: Cluster>(call: Call<C>, sessions: Sessions, find: Find<C>) -> Result<Reply, ApiError> {
    if call.parts.method == http::Method::GET {
        accept(call, find).await
    } else {
        without_socket(call, sessions, find).await
    }
}

/// The command to run and the task to run it in.
struct SessionRequest {
    alloc: AllocId,
    task: String,
    command: Vec<String>,
    terminal: bool,
    screen: bool,
    manner: Manner,
}

type Find<C> = for<'a> fn(&'a Call<C>) -> Result<SessionRequest, ApiError>;

/// `GET /v1/client/allocation/:id/exec?task=…&command=["sh"]&tty=…&ws_handshake=…`
///
/// `prompt=true` is ours: the end of the command is told without waiting for the end of the input. So is
/// `screen=true`: the output is that of an emulated screen, for the web interface.
fn exec<C: Cluster>(call: &Call<C>) -> Result<SessionRequest, ApiError> {
    let command = body::json(call.query.raw.text("command").as_bytes())
        .and_then(|command| {
            serde_json::from_value(command).map_err(|error| ApiError::bad_request(error.to_string()))
        })
        .map_err(|error| {
            ApiError::internal(format!("failed to marshal command into json: {}", error.text()))
                .with_kind(ErrorKind::Invalid)
        })?;
    wanted(call, alloc_id(call.param("id"))?, command)
}

/// `GET /v1/job/*id/action?action=…&allocID=…&group=…&task=…&tty=…`
fn action<C: Cluster>(call: &Call<C>) -> Result<SessionRequest, ApiError> {
    let raw = &call.query.raw;
    let (name, group, task) = (raw.text("action"), raw.text("group"), raw.text("task"));
    let missing = |what: &str| ApiError::bad_request(format!("{what} is required"));
    if name.is_empty() {
        return Err(missing("action name"));
    }
    if task.is_empty() {
        return Err(missing("task name"));
    }
    let state = call.backend.snapshot();
    let alloc = match raw.text("allocID") {
        "" => {
            let key = job_key(call);
            call.authorized.require(On::Namespace(&key.namespace))?;
            let mut running = state.allocs_of_job(&key).filter(|alloc| {
                alloc.client == ClientStatus::Running && (group.is_empty() || *alloc.group == *group)
            });
            let none = || ApiError::not_found(format!("no running allocation of job {:?}", &*key.id));
            running.next().ok_or_else(none)?
        }
        id => {
            let id = alloc_id(id)?;
            state.alloc(id).ok_or_else(|| unknown_alloc(id))?
        }
    };
    // Before the errors below tell which tasks and actions exist.
    call.authorized.require(On::Namespace(&alloc.job.namespace))?;
    let command = command_of(alloc, task, name)?;
    wanted(call, alloc.id, command)
}

/// The command line of an action.
fn command_of(alloc: &Alloc, task: &str, name: &str) -> Result<Vec<String>, ApiError> {
    let groups = alloc.job.task_groups.iter().filter(|group| *group.name == *alloc.group);
    let found = groups.flat_map(|group| &group.tasks).find(|found| found.name == task);
    let found = found.ok_or_else(|| ApiError::not_found(format!("task {task} not found in allocation")))?;
    let action = found.actions.iter().find(|action| action.name == name);
    let unknown = || ApiError::not_found(format!("action {name} not found in task {task}"));
    let action = action.ok_or_else(unknown)?;
    Ok(std::iter::once(&action.command).chain(&action.args).cloned().collect())
}

fn wanted<C: Cluster>(
    call: &Call<C>,
    alloc: AllocId,
    command: Vec<String>,
) -> Result<SessionRequest, ApiError> {
    let raw = &call.query.raw;
    if command.is_empty() {
        return Err(ApiError::bad_request("command is not present"));
    }
    let task = raw.text("task").to_owned();
    if task.is_empty() {
        return Err(ApiError::bad_request("task name is required"));
    }
    let prompt = raw.boolean("prompt")?.unwrap_or(false);
    let manner = if prompt { Manner::Prompt } else { Manner::AfterInput };
    let screen = raw.boolean("screen")?.unwrap_or(false);
    Ok(SessionRequest {
        alloc,
        task,
        command,
        screen,
        terminal: raw.boolean("tty")?.unwrap_or(false),
        manner,
    })
}

/// Opens a session over plain HTTP, or passes input on to the one that `session` names.
async fn without_socket<C: Cluster>(
    mut call: Call<C>,
    sessions: Sessions,
    find: Find<C>,
) -> Result<Reply, ApiError> {
    let (wanted, place) = prepare(&mut call, find).await?;
    let local = match place {
        CallTarget::Elsewhere(reply) => return Ok(reply),
        CallTarget::Here(local) => local,
    };
    let frames = call.take_body_up_to(MAX_MESSAGE).await?;
    let owner = Owner { alloc: wanted.alloc, token: call.authorized.caller().token.clone() };
    let session = call.query.raw.text("session");
    if !session.is_empty() {
        sessions.send(session, &owner, frames).await?;
        return Ok(Reply::empty());
    }
    let command = local.exec(wanted.alloc, wanted.task, wanted.command, wanted.terminal).await?;
    let command = if wanted.screen { emulate(command) } else { command };
    let id = format!("{:032x}", call.backend.random_id());
    let output = sessions.open(id, owner, frames, command, wanted.manner);
    // Otherwise nginx holds the output back until its buffer is full.
    Ok(Reply::new(ReplyBody::Stream(FRAMES, output))
        .with_header(HeaderName::from_static("x-accel-buffering"), HeaderValue::from_static("no")))
}

/// Accepts the WebSocket; everything else happens on it.
async fn accept<C: Cluster>(mut call: Call<C>, find: Find<C>) -> Result<Reply, ApiError> {
    let upgrade = WebSocketUpgrade::from_request_parts(&mut call.parts, &())
        .await
        .map_err(|refused| ApiError::bad_request(format!("failed to upgrade connection: {refused}")))?;
    let response =
        upgrade.max_message_size(MAX_MESSAGE).on_upgrade(move |socket| converse(call, socket, find));
    Ok(Reply::new(ReplyBody::Response(Box::new(response))))
}

async fn converse<C: Cluster>(mut call: Call<C>, mut socket: WebSocket, find: Find<C>) {
    let ready = match greet(&mut call, &mut socket).await {
        Ok(()) => prepare(&mut call, find).await,
        Err(error) => Err(error),
    };
    let (wanted, place) = match ready {
        Ok(ready) => ready,
        Err(error) => return refuse(socket, &error).await,
    };
    let namespace = namespace_of(&call, wanted.alloc);
    let session: BoxFuture<'_, Result<(), ApiError>> = match place {
        CallTarget::Elsewhere(reply) => match reply.body {
            ReplyBody::Response(response) => Box::pin(relay(&mut socket, *response)),
            _ => return refuse(socket, &ApiError::internal("the node gave no answer")).await,
        },
        CallTarget::Here(local) => {
            let (alloc, manner) = (wanted.alloc, wanted.manner);
            match local.exec(alloc, wanted.task, wanted.command, wanted.terminal).await {
                Ok(command) if wanted.screen => Box::pin(attend(&mut socket, emulate(command), manner)),
                Ok(command) => Box::pin(attend(&mut socket, command, manner)),
                Err(error) => return refuse(socket, &error).await,
            }
        }
    };
    let ended = tokio::select! {
        ended = session => ended,
        () = call.authorized.revoked(&*call.backend, &namespace) => {
            Err(ApiError::new(http::StatusCode::FORBIDDEN, REVOKED))
        }
    };
    if let Err(error) = ended {
        refuse(socket, &error).await;
    }
}

/// Takes the token out of the first message, where the client said that it would be there.
async fn greet<C: Cluster>(call: &mut Call<C>, socket: &mut WebSocket) -> Result<(), ApiError> {
    if !call.query.raw.boolean("ws_handshake")?.unwrap_or(false) {
        return Ok(());
    }
    let first = tokio::time::timeout(HANDSHAKE_LIMIT, socket.recv()).await;
    let text = match first {
        Ok(Some(Ok(Message::Text(text)))) => text,
        Ok(_) => return Err(ApiError::bad_request("the first message is not a handshake")),
        Err(_) => return Err(ApiError::bad_request("the handshake timed out")),
    };
    let token = handshake(text.as_bytes()).map_err(ApiError::bad_request)?;
    if let Some(token) = Token::new(&token) {
        let value = HeaderValue::try_from(token.secret())
            .map_err(|_| ApiError::bad_request("the token is not a valid header value"))?;
        call.parts.headers.insert(HeaderName::from_static(TOKEN_HEADER), value);
        call.authorized = call.authorized.again(&*call.backend, Some(token)).await?;
    }
    Ok(())
}

/// Finds out what is wanted and where it runs, and whether the caller may have it.
async fn prepare<C: Cluster>(
    call: &mut Call<C>,
    find: Find<C>,
) -> Result<(SessionRequest, CallTarget), ApiError> {
    let wanted = find(call)?;
    check_on_host(call, &wanted)?;
    point_at(call, &wanted)?;
    let place = place(call, wanted.alloc).await?;
    Ok((wanted, place))
}

/// Refuses a command in a task that sees the whole host, unless the caller has the right to that.
fn check_on_host<C: Cluster>(call: &mut Call<C>, wanted: &SessionRequest) -> Result<(), ApiError> {
    let state = call.backend.snapshot();
    let Some(alloc) = state.alloc(wanted.alloc) else { return Ok(()) };
    let reported = |driver: &str| state.node(alloc.node).and_then(|node| node.drivers.get(driver));
    let tasks = alloc.job.task_groups.iter().flat_map(|group| &group.tasks);
    let mut drivers = tasks.filter(|task| task.name == wanted.task).map(|task| task.driver.as_str());
    let on_host = drivers.any(|driver| DriverInfo::is_unconfined(driver, reported(driver)));
    if on_host {
        call.authorized.also_require(ON_HOST, On::Namespace(&alloc.job.namespace))?;
    }
    Ok(())
}

/// Makes the request one for the node: an action has become its command, and the handshake is over.
fn point_at<C: Cluster>(call: &mut Call<C>, wanted: &SessionRequest) -> Result<(), ApiError> {
    let command =
        serde_json::to_string(&wanted.command).map_err(|error| ApiError::internal(error.to_string()))?;
    let uri = format!(
        "/v1/client/allocation/{}/exec?session={}&task={}&tty={}&screen={}&prompt={}&command={}",
        wanted.alloc,
        percent_encode(call.query.raw.text("session")),
        percent_encode(&wanted.task),
        wanted.terminal,
        wanted.screen,
        wanted.manner == Manner::Prompt,
        percent_encode(&command),
    );
    call.parts.uri = Uri::try_from(uri).map_err(|_| ApiError::bad_request("the command is too long"))?;
    let headers = &mut call.parts.headers;
    headers.remove(header::SEC_WEBSOCKET_EXTENSIONS);
    Ok(())
}
