//! The address of an agent for browsers and curl, which do not speak `quic://`.

use api::{Address, Client};

use crate::Context;
use crate::subcommands::one_thread;

/// The port of the HTTP API unless an agent is configured otherwise.
const DEFAULT_PORT: u16 = 4646;

impl Context<'_> {
    /// Returns the client's address; for `quic://`, that of the same agent's HTTP listener.
    #[must_use]
    pub fn http_address(&self, client: &Client) -> Address {
        let config = client.config();
        let Address::Quic { host, .. } = &config.address else { return config.address.clone() };

        // Another thread, because the caller's may be running a runtime already.
        let lookup = || one_thread().ok()?.block_on(http_listener(client, host));
        let listener = std::thread::scope(|scope| scope.spawn(lookup).join().ok().flatten());

        listener.unwrap_or_else(|| {
            // A wrong guess must not send a token in the clear.
            let guess = Address::Tcp { tls: config.token.is_some(), host: host.clone(), port: DEFAULT_PORT };
            self.ui
                .warn(&format!("Warning: cannot read the agent's configuration; assuming it serves {guess}"));
            guess
        })
    }
}

async fn http_listener(client: &Client, host: &str) -> Option<Address> {
    let agent = client.agent().itself().await.ok()?.raw;
    let config = &agent["config"];

    Some(Address::Tcp {
        tls: config["TLSConfig"]["EnableHTTP"] == true,
        host: host.to_owned(),
        port: config["Ports"]["HTTP"].as_u64()?.try_into().ok()?,
    })
}
