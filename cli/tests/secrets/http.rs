//! JSON over HTTP on loopback.

use serde_json::Value;

pub(crate) use crate::process::free_port;

/// The API of a server, with a token.
#[derive(Clone)]
pub(crate) struct Api {
    pub(crate) port: u16,
    pub(crate) token: String,
}

impl Api {
    pub(crate) fn new(token: &str) -> Self {
        Self { port: free_port(), token: token.to_owned() }
    }

    pub(crate) fn with_token(&self, token: &str) -> Self {
        Self { port: self.port, token: token.to_owned() }
    }

    pub(crate) fn url(&self) -> String {
        format!("http://127.0.0.1:{}", self.port)
    }

    /// Returns status and body; the status is 0 if nobody answers.
    pub(crate) fn raw(&self, method: &str, path: &str, body: &[u8]) -> (u16, Vec<u8>) {
        let config = ureq::config::Config::builder()
            .proxy(None)
            .http_status_as_error(false)
            .timeout_global(Some(crate::PATIENCE));
        let mut request =
            ureq::http::Request::builder().method(method).uri(format!("{}/v1/{path}", self.url()));
        if !self.token.is_empty() {
            request = request.header("authorization", format!("Bearer {}", self.token));
        }
        match config.build().new_agent().run(request.body(body).unwrap()) {
            Ok(mut response) => {
                (response.status().as_u16(), response.body_mut().read_to_vec().unwrap_or_default())
            }
            Err(_) => (0, Vec::new()),
        }
    }

    pub(crate) fn status(&self, path: &str) -> u16 {
        self.raw("GET", path, b"").0
    }

    /// Null if there is no JSON.
    pub(crate) fn get(&self, path: &str) -> Value {
        serde_json::from_slice(&self.raw("GET", path, b"").1).unwrap_or_default()
    }

    pub(crate) fn list(&self, path: &str) -> Vec<Value> {
        self.get(path).as_array().cloned().unwrap_or_default()
    }

    /// A request that must succeed.
    #[track_caller]
    pub(crate) fn must(&self, method: &str, path: &str, body: &[u8]) -> Value {
        let (status, response) = self.raw(method, path, body);
        assert!((200..300).contains(&status), "{path}: {status} {}", String::from_utf8_lossy(&response));
        serde_json::from_slice(&response).unwrap_or_default()
    }

    #[track_caller]
    pub(crate) fn put(&self, path: &str, body: impl ToString) -> Value {
        self.must("PUT", path, body.to_string().as_bytes())
    }
}

#[track_caller]
pub(crate) fn text(value: &Value) -> String {
    value.as_str().unwrap().to_owned()
}
