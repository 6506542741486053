//! The handshake of go-plugin: the variables that a plugin expects, and the line with which it answers.

use std::net::SocketAddr;
use std::path::PathBuf;

use grpc::{Channel, Status};
use serde::{Deserialize, Serialize};

/// The ports that plugins may listen on. On Linux they use Unix sockets instead.
pub(crate) const PORTS: (u32, u32) = (14_000, 14_512);
pub(crate) const ENVIRONMENT: [(&str, &str); 2] = [
    ("NOMAD_PLUGIN_MAGIC_COOKIE", "e4327c2e01eabfd75a8a67adb114fb34a757d57eee7728d857a8cec6e91a7255"),
    ("PLUGIN_PROTOCOL_VERSIONS", "2"),
];

/// The address that a plugin listens on.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Address {
    Unix(PathBuf),
    Tcp(SocketAddr),
}

impl Address {
    /// Parses the first line of a plugin's output.
    pub(crate) fn parse(line: &str) -> Result<Self, String> {
        let fields: Vec<&str> = line.trim().split('|').collect();
        match fields[..] {
            ["1", "2", _, _, "grpc", certificate, ..] if !certificate.is_empty() => {
                Err("it requires TLS, which was not offered".to_owned())
            }
            ["1", "2", "unix", path, "grpc", ..] => Ok(Self::Unix(path.into())),
            ["1", "2", network, address, "grpc", ..] => match address.parse::<SocketAddr>() {
                Ok(address) if network == "tcp" && address.ip().is_loopback() => Ok(Self::Tcp(address)),
                _ => Err(format!("it listens on {network} {address}, not on a Unix socket or loopback")),
            },
            ["1", "2", _, _, ..] => Err("it speaks net/rpc; only gRPC is supported".to_owned()),
            ["1", version, _, _, ..] => {
                Err(format!("it speaks plugin protocol {version}; only 2 is supported"))
            }
            [core, _, _, _, ..] => Err(format!("it speaks go-plugin protocol {core}; only 1 is supported")),
            _ => Err(format!("it printed {line:?} instead of a handshake")),
        }
    }

    pub(crate) async fn connect(&self) -> Result<Channel, Status> {
        match self {
            Self::Unix(path) => Channel::unix(path).await,
            Self::Tcp(address) => Channel::tcp(&address.to_string()).await,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_refused_handshake_says_why() {
        assert_eq!(Address::parse("1|2|unix|/run/p|grpc|\n"), Ok(Address::Unix("/run/p".into())));
        assert!(matches!(Address::parse("1|2|tcp|127.0.0.1:14000|grpc"), Ok(Address::Tcp(_))));
        for (line, reason) in [
            ("2|2|unix|/p|grpc", "go-plugin protocol 2"),
            ("1|1|unix|/p|grpc", "plugin protocol 1"),
            ("1|2|unix|/p", "net/rpc"),
            ("1|2|unix|/p|grpc|MIIC", "TLS"),
            ("1|2|tcp|192.0.2.1:1|grpc", "loopback"),
            ("usage: tool", "printed \"usage: tool\""),
        ] {
            assert!(Address::parse(line).is_err_and(|error| error.contains(reason)), "{line}");
        }
    }
}
