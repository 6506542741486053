//! `/v1/client/fs/{ls,stat,cat,readat,stream}`: files of an allocation.

use std::fs::File;
use std::io::{self, Read as _, Seek as _, SeekFrom};
use std::sync::Arc;

use api::view;
use axum::body::Body;
use bytes::Bytes;
use http::header::{CONTENT_SECURITY_POLICY, HeaderValue, X_CONTENT_TYPE_OPTIONS, X_XSS_PROTECTION};
use model::AllocId;

use super::locate::{CallTarget, alloc_id, namespace_of, place};
use super::logs::switch;
use crate::answer::ReplyBody;
use crate::authorize::{Capability, Scope};
use crate::cluster::{Cluster, FileInfo, LocalClient};
use crate::query::parse_int;
use crate::reader::{FileFrame, Follow, Position, Source, harmless, media_type, stream};
use crate::route::{Filter, Handler, Method, Reach, handler};
use crate::{ApiError, Call, ErrorKind, Json, Reply, Route, abort_when};

/// Bytes read at a time.
const CHUNK: usize = 256 << 10;

/// The endpoints of an allocation's files.
pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    let route = |method, path, handler: Handler<C>| Route {
        method,
        path,
        capability: &[Capability::Namespace("read-fs")],
        scope: Scope::Object,
        filter: Filter::None,
        reach: Reach::Agent,
        handler: handler.texts(&["path"]),
    };
    vec![
        route(Method::Get, "/v1/client/fs/ls/:id", handler(list::<C>)),
        route(Method::Get, "/v1/client/fs/stat/:id", handler(stat::<C>).requires(&["path"])),
        route(
            Method::Get,
            "/v1/client/fs/cat/:id",
            handler(cat::<C>).requires(&["path"]).produces("application/octet-stream"),
        ),
        route(
            Method::Get,
            "/v1/client/fs/readat/:id",
            handler(read_at::<C>)
                .requires(&["path"])
                .produces("application/octet-stream")
                .numbers(&["offset", "limit"]),
        ),
        route(
            Method::Get,
            "/v1/client/fs/stream/:id",
            handler(stream_file::<C>)
                .requires(&["path"])
                .streams::<FileFrame<'static>>()
                .flags(&["follow"])
                .numbers(&["offset"])
                .texts(&["origin"]),
        ),
        Route::refusing("/v1/client/fs/*other", handler(unknown::<C>)),
    ]
}

/// Answers any other path below `/v1/client/fs/`.
async fn unknown<C: Cluster>(_: Call<C>) -> Result<Reply, ApiError> {
    Err(ApiError::not_found("Invalid method"))
}

/// Words an error of a file.
pub(super) fn file_error(error: &io::Error) -> ApiError {
    match error.kind() {
        io::ErrorKind::NotFound => ApiError::not_found(error.to_string()),
        io::ErrorKind::CrossesDevices => ApiError::bad_request("path escapes the allocation directory"),
        io::ErrorKind::PermissionDenied => {
            ApiError::bad_request(error.to_string()).with_kind(ErrorKind::PermissionDenied)
        }
        io::ErrorKind::InvalidInput | io::ErrorKind::IsADirectory => ApiError::bad_request(error.to_string()),
        _ => ApiError::internal(error.to_string()),
    }
}

fn describe(file: FileInfo) -> view::FileInfo {
    view::FileInfo {
        file_mode: file.mode,
        is_dir: file.is_dir,
        mod_time: file.modified.to_string(),
        name: file.name,
        size: file.size,
        content_type: String::new(),
    }
}

fn path<C: Cluster>(call: &Call<C>) -> Result<String, ApiError> {
    let path = call.query.raw.text("path");
    if path.is_empty() { Err(ApiError::bad_request("must provide a file name")) } else { Ok(path.to_owned()) }
}

/// Ends a stream that may go on for long once the caller has lost the right to it.
pub(super) fn lasting<C: Cluster>(call: &Call<C>, id: AllocId, mut reply: Reply) -> Reply {
    let (backend, authorized) = (Arc::clone(&call.backend), call.authorized.clone());
    let namespace = namespace_of(call, id);
    let revoked = async move { authorized.revoked(&*backend, &namespace).await };
    let end = |body: Body| abort_when(body, Box::pin(revoked));
    reply.body = match reply.body {
        ReplyBody::Stream(kind, body) => ReplyBody::Stream(kind, end(body)),
        ReplyBody::Response(response) if response.status().is_success() => {
            ReplyBody::Response(Box::new(response.map(end)))
        }
        other => other,
    };
    reply
}

/// Runs a short read of the disk where it blocks nobody.
pub(super) async fn on_disk<T: Send + 'static>(
    read: impl FnOnce() -> io::Result<T> + Send + 'static,
) -> Result<T, ApiError> {
    tokio::task::spawn_blocking(read)
        .await
        .map_err(|error| ApiError::internal(error.to_string()))?
        .map_err(|error| file_error(&error))
}

/// Reads to the end, piece by piece, as fast as somebody takes them.
pub(super) fn pieces(from: impl io::Read + Send + 'static) -> Body {
    Body::from_stream(futures::stream::try_unfold(from, |mut from| async move {
        let read = move || {
            let mut piece = vec![0; CHUNK];
            let length = from.read(&mut piece)?;
            piece.truncate(length);
            Ok::<_, io::Error>((piece, from))
        };
        let (piece, from) = tokio::task::spawn_blocking(read).await.map_err(io::Error::other)??;
        Ok::<_, io::Error>((!piece.is_empty()).then(|| (Bytes::from(piece), from)))
    }))
}

/// `GET /v1/client/fs/ls/:id?path=/`
async fn list<C: Cluster>(mut call: Call<C>) -> Result<Json<Vec<view::FileInfo>>, ApiError> {
    let id = alloc_id(call.param("id"))?;
    let path = call.query.raw.get("path").unwrap_or("/").to_owned();
    let local = match place(&mut call, id).await? {
        CallTarget::Elsewhere(reply) => return Ok(Json::assume(reply)),
        CallTarget::Here(local) => local,
    };
    let files = on_disk(move || local.list(id, &path)).await?;
    Json::new(&files.into_iter().map(describe).collect::<Vec<_>>())
}

/// `GET /v1/client/fs/stat/:id?path=…`
async fn stat<C: Cluster>(mut call: Call<C>) -> Result<Json<view::FileInfo>, ApiError> {
    let id = alloc_id(call.param("id"))?;
    let path = path(&call)?;
    let local = match place(&mut call, id).await? {
        CallTarget::Elsewhere(reply) => return Ok(Json::assume(reply)),
        CallTarget::Here(local) => local,
    };
    let (file, kind) = on_disk(move || {
        let file = local.stat(id, &path)?;
        // What cannot be opened has no text to look at.
        let beginning = if file.is_dir { None } else { local.open(id, &path).and_then(beginning).ok() };
        let kind = beginning.map_or("application/octet-stream", |beginning| media_type(&beginning));
        Ok((file, kind))
    })
    .await?;
    Json::new(&view::FileInfo { content_type: kind.to_owned(), ..describe(file) })
}

fn beginning(file: File) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    file.take(512).read_to_end(&mut bytes)?;
    Ok(bytes)
}

/// `GET /v1/client/fs/cat/:id?path=…`
async fn cat<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    let answer = async {
        let id = alloc_id(call.param("id"))?;
        let path = path(&call)?;
        match place(&mut call, id).await? {
            CallTarget::Elsewhere(reply) => Ok(reply),
            CallTarget::Here(local) => contents(local, id, path, 0, u64::MAX).await,
        }
    };
    answer.await.or_else(as_contents)
}

/// `GET /v1/client/fs/readat/:id?path=…&offset=…&limit=…`
async fn read_at<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    let answer = async {
        let id = alloc_id(call.param("id"))?;
        let path = path(&call)?;
        let number = |name: &str| {
            let number = parse_int(call.query.raw.text(name));
            let number = number.map_err(|error| ApiError::internal(format!("error parsing {name}: {error}")));
            number.map(|number| u64::try_from(number).unwrap_or(0))
        };
        let offset = number("offset")?;
        // Without a limit, or with one that is not above 0, the rest of the file is wanted.
        let limit = if call.query.raw.text("limit").is_empty() { 0 } else { number("limit")? };
        let limit = if limit == 0 { u64::MAX } else { limit };
        match place(&mut call, id).await? {
            CallTarget::Elsewhere(reply) => Ok(reply),
            CallTarget::Here(local) => contents(local, id, path, offset, limit).await,
        }
    };
    answer.await.or_else(as_contents)
}

/// Nomad answers requests for contents with 200 and the reason as their text, and clients expect that. Who may not ask
/// is told so all the same.
fn as_contents(error: ApiError) -> Result<Reply, ApiError> {
    if error.status() == http::StatusCode::FORBIDDEN {
        return Err(error);
    }
    let text = Bytes::from(error.text().to_owned());
    Ok(Reply::new(ReplyBody::Bytes("text/plain; charset=utf-8", text)))
}

/// Streams a part of a file, piece by piece.
async fn contents(
    local: Arc<dyn LocalClient>,
    id: AllocId,
    path: String,
    offset: u64,
    limit: u64,
) -> Result<Reply, ApiError> {
    let (kind, file) = on_disk(move || {
        let kind = media_type(&beginning(local.open(id, &path)?)?);
        let mut file = local.open(id, &path)?;
        file.seek(SeekFrom::Start(offset))?;
        Ok((kind, file.take(limit)))
    })
    .await?;
    let reply = Reply::new(ReplyBody::Stream(harmless(kind), pieces(file)));
    // A task's file must do nothing in the browser of whoever looks at it.
    let policy = HeaderValue::from_static("default-src 'none'; style-src 'unsafe-inline'; sandbox");
    Ok(reply
        .with_header(CONTENT_SECURITY_POLICY, policy)
        .with_header(X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"))
        .with_header(X_XSS_PROTECTION, HeaderValue::from_static("1; mode=block")))
}

/// `GET /v1/client/fs/stream/:id?path=…&follow=…&offset=…&origin=…`
async fn stream_file<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    let id = alloc_id(call.param("id"))?;
    let path = path(&call)?;
    let follow = switch(&call, "follow", true)?;
    let position = Position::of(&call.query.raw)?;
    let reply = match place(&mut call, id).await? {
        CallTarget::Elsewhere(reply) => reply,
        CallTarget::Here(local) => {
            let wanted = Follow {
                alloc: id,
                source: Source::File(path),
                follow,
                until_end: false,
                position,
                plain: false,
            };
            // Clients take 404 for an allocation that is not there.
            let body = stream(local, wanted).await.map_err(|error| match error.kind() {
                io::ErrorKind::NotFound => {
                    ApiError::bad_request(error.to_string()).with_kind(ErrorKind::NotFound)
                }
                _ => file_error(&error),
            })?;
            Reply::new(ReplyBody::Stream("text/plain; charset=utf-8", body))
        }
    };
    Ok(if follow { lasting(&call, id, reply) } else { reply })
}
