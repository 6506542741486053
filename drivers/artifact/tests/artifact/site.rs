//! A web server for one test.

use std::collections::BTreeMap;
use std::io::{BufRead, BufReader, Write};
use std::net::{TcpListener, TcpStream};
use std::path::PathBuf;
use std::sync::Arc;

use parking_lot::Mutex;

/// The response served at a path.
#[derive(Clone)]
pub(crate) enum Page {
    Bytes(Vec<u8>),
    /// Bytes that are marked with `Content-Encoding: gzip`.
    Encoded(Vec<u8>),
    /// Elsewhere.
    Moved(String),
    /// Zeros without end.
    Endless,
    /// Nothing, for ever.
    Silent,
    /// Not for everybody.
    Forbidden,
}

pub(crate) struct Site {
    pub(crate) address: String,
    /// Everything that was asked, with headers in lower case.
    pub(crate) asked: Arc<Mutex<Vec<String>>>,
}

impl Site {
    /// Serves pages, and below `/files/` a directory.
    pub(crate) fn new(pages: Vec<(&str, Page)>, files: Option<PathBuf>) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").expect("port");
        let address = listener.local_addr().expect("address").to_string();
        let pages: BTreeMap<String, Page> =
            pages.into_iter().map(|(path, page)| (path.to_owned(), page)).collect();
        let asked = Arc::new(Mutex::new(Vec::new()));
        let log = Arc::clone(&asked);
        std::thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                let (pages, files, log) = (pages.clone(), files.clone(), Arc::clone(&log));
                std::thread::spawn(move || answer(&stream, &pages, files, &log));
            }
        });
        Self { address, asked }
    }
}

fn answer(
    mut stream: &TcpStream,
    pages: &BTreeMap<String, Page>,
    files: Option<PathBuf>,
    log: &Mutex<Vec<String>>,
) -> Option<()> {
    let lines = BufReader::new(stream).lines().map_while(Result::ok);
    let head: Vec<String> = lines.take_while(|line| !line.is_empty()).collect();
    log.lock().push(head.join("\n").to_lowercase());
    let path = head.first()?.split(' ').nth(1)?;
    let file = || {
        let path = path.split('?').next()?.strip_prefix("/files/")?;
        std::fs::read(files?.join(path)).ok().map(Page::Bytes)
    };
    match pages.get(path).cloned().or_else(file) {
        None => {
            write!(stream, "HTTP/1.1 404 Not Found\r\ncontent-length: 0\r\nconnection: close\r\n\r\n").ok()?
        }
        Some(Page::Forbidden) => {
            write!(stream, "HTTP/1.1 403 Forbidden\r\ncontent-length: 0\r\nconnection: close\r\n\r\n")
                .ok()?;
        }
        Some(Page::Moved(to)) => {
            write!(
                stream,
                "HTTP/1.1 302 Found\r\nlocation: {to}\r\ncontent-length: 0\r\nconnection: close\r\n\r\n"
            )
            .ok()?;
        }
        Some(Page::Bytes(bytes)) => {
            write!(stream, "HTTP/1.1 200 OK\r\ncontent-length: {}\r\nconnection: close\r\n\r\n", bytes.len())
                .ok()?;
            stream.write_all(&bytes).ok()?;
        }
        Some(Page::Encoded(bytes)) => {
            write!(stream, "HTTP/1.1 200 OK\r\ncontent-encoding: gzip\r\nconnection: close\r\n\r\n").ok()?;
            stream.write_all(&bytes).ok()?;
        }
        Some(Page::Endless) => {
            write!(stream, "HTTP/1.1 200 OK\r\nconnection: close\r\n\r\n").ok()?;
            while stream.write_all(&[0; 1 << 16]).is_ok() {}
        }
        // Until the other side goes away.
        Some(Page::Silent) => {
            drop(BufReader::new(stream).lines().next());
            log.lock().push("gone".to_owned());
        }
    }
    Some(())
}
