//! HTTP requests to agents, through a client that is not ours. Each request has its own connection.

use std::time::Duration;

use serde_json::Value;

pub(crate) struct Request {
    head: ureq::http::request::Builder,
    body: String,
    timeout: Duration,
}

pub(crate) struct Response {
    pub(crate) status: u16,
    pub(crate) headers: ureq::http::HeaderMap,
    pub(crate) body: Vec<u8>,
}

impl Request {
    pub(crate) fn new(method: &str, url: &str) -> Self {
        let head = ureq::http::Request::builder().method(method).uri(url);
        Self { head, body: String::new(), timeout: Duration::from_secs(10) }
    }

    pub(crate) fn header(self, name: &str, value: &str) -> Self {
        Self { head: self.head.header(name, value), ..self }
    }

    pub(crate) fn token(self, token: &str) -> Self {
        self.header("X-Nomad-Token", token)
    }

    pub(crate) fn body(self, body: &str) -> Self {
        Self { body: body.to_owned(), ..self }
    }

    pub(crate) fn timeout(self, timeout: Duration) -> Self {
        Self { timeout, ..self }
    }

    /// Returns the response, whatever its status.
    pub(crate) fn send(self) -> Result<Response, ureq::Error> {
        let config = ureq::Agent::config_builder().proxy(None).http_status_as_error(false);
        let agent: ureq::Agent = config.timeout_global(Some(self.timeout)).build().into();

        let mut response = agent.run(self.head.body(self.body)?)?;
        let body = response.body_mut().with_config().read_to_vec()?;
        Ok(Response { status: response.status().as_u16(), headers: response.headers().clone(), body })
    }

    /// Whether the agent answers with 200.
    pub(crate) fn succeeds(self) -> bool {
        self.send().is_ok_and(|response| response.status == 200)
    }

    /// Returns the JSON of the response, or null if the agent refuses or does not answer.
    pub(crate) fn json(self) -> Value {
        self.send().map_or(Value::Null, |response| response.json())
    }
}

impl Response {
    /// Returns null if the body is not JSON.
    pub(crate) fn json(&self) -> Value {
        serde_json::from_slice(&self.body).unwrap_or_default()
    }
}
