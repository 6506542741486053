//! Bytes through two sidecars.

use std::io::{ErrorKind, Read as _, Write as _};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::os::unix::net::UnixStream;
use std::time::Duration;

use mesh::config::{Bind, Listener, Routes};
use mesh::fixture::{endpoint, free_port, inbound, local, upstream};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpSocket;

use crate::rig::{Pair, await_line, connect, echo_server, echoes, server, start};

pub(crate) fn half_closed() {
    // It answers only after the end of the request, and later than the buffers on the way can hold it.
    let pair = Pair::to(server(|mut stream| {
        let mut request = Vec::new();
        std::thread::sleep(Duration::from_millis(300));
        stream.read_to_end(&mut request)?;
        request.reverse();
        stream.write_all(&request)
    }));
    let mut random = fastrand::Rng::with_seed(1);
    let request: Vec<u8> = std::iter::repeat_with(|| random.u8(..)).take(24 << 20).collect();

    let (mut stream, mut answer) = (connect(pair.port), Vec::new());
    stream.write_all(&request).unwrap();
    stream.shutdown(Shutdown::Write).unwrap();
    std::thread::sleep(Duration::from_millis(300));
    stream.read_to_end(&mut answer).unwrap();
    assert!(answer.iter().rev().eq(&request), "{} bytes came back, not in order", answer.len());
}

pub(crate) fn reset_is_passed_on() {
    let pair = Pair::to(echo_server());
    let mut stream = connect(pair.port);
    assert!(echoes(&stream));

    drop(pair.api);
    assert_eq!(stream.read(&mut [0]).unwrap_err().kind(), ErrorKind::ConnectionReset);
}

pub(crate) fn search() {
    let pair = Pair::to(echo_server());
    let (no_proxy, no_service) = (free_port(), free_port());
    let _idle =
        start("api", vec![inbound(no_service, free_port())], &pair.authority.issue(&["api"]), Vec::new());
    let route = |ports: &[u16]| {
        let endpoints = ports.iter().map(|port| endpoint("api", *port)).collect();
        pair.web.directory.write_routes(&Routes { endpoints, intentions: Vec::new() }).unwrap();
    };

    route(&[]);
    let early = connect(pair.port);
    std::thread::sleep(Duration::from_millis(500));
    route(&[no_proxy, no_service, pair.mesh_port]);
    assert!(echoes(&early));
    assert!((0..30).all(|_| echoes(&connect(pair.port))));

    route(&[no_service]);
    assert!(!echoes(&connect(pair.port)));
    await_line(&pair.web, "default/web cannot call default/api: the service does not accept connections");
}

pub(crate) fn files_change() {
    let pair = Pair::to(echo_server());
    let open = connect(pair.port);
    assert!(echoes(&open));

    pair.web
        .directory
        .write_credentials(
            &pair.authority.issue_until(&["web"], std::time::SystemTime::now() - Duration::from_hours(1)),
        )
        .unwrap();
    assert!(!echoes(&connect(pair.port)));
    pair.web.directory.write_credentials(&pair.authority.issue(&["web"])).unwrap();
    std::fs::write(pair.web.directory.path().join("routes.json"), "{").unwrap();
    assert!(echoes(&connect(pair.port)));

    pair.web.directory.write_routes(&Routes::default()).unwrap();
    std::thread::sleep(Duration::from_secs(1));
    assert!(echoes(&open));
}

pub(crate) fn unix_socket() {
    let pair = Pair::to(echo_server());
    let listener = Listener { bind: Bind::Socket("run/api.sock".into()), ..upstream(0, "api") };
    let web =
        start("web", vec![listener], &pair.authority.issue(&["web"]), vec![endpoint("api", pair.mesh_port)]);

    let (mut stream, mut answer) =
        (UnixStream::connect(web.alloc_dir.join("run/api.sock")).unwrap(), String::new());
    stream.write_all(b"ping").unwrap();
    stream.shutdown(Shutdown::Write).unwrap();
    stream.read_to_string(&mut answer).unwrap();
    assert_eq!(answer, "ping");
}

/// In two waves, of which each is open at once.
pub(crate) fn many_connections() {
    const WAVE: u32 = 5_000;
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let listener = runtime.block_on(async {
        let socket = TcpSocket::new_v4().unwrap();
        socket.bind(local(0).parse().unwrap()).unwrap();
        socket.listen(1_024).unwrap()
    });
    let pair = Pair::to(listener.local_addr().unwrap().port());
    runtime.spawn(async move {
        while let Ok((mut stream, _)) = listener.accept().await {
            tokio::spawn(async move {
                while let Ok(number) = stream.read_u32().await {
                    stream.write_u32(!number).await.unwrap();
                }
            });
        }
    });

    let exchange = |mut stream: &TcpStream, number: u32| {
        let mut answer = [0; 4];
        stream.write_all(&number.to_be_bytes()).and_then(|()| stream.read_exact(&mut answer)).unwrap();
        assert_eq!(u32::from_be_bytes(answer), !number);
    };
    for first in [0, WAVE] {
        let mut open = Vec::new();
        for number in first..first + WAVE {
            open.push((connect(pair.port), number));
            exchange(&open[open.len() - 1].0, number);
        }
        open.iter().for_each(|(stream, number)| exchange(stream, number << 8));
    }
}

pub(crate) fn hung_instance() {
    let (pair, hung) = (Pair::to(echo_server()), TcpListener::bind("127.0.0.1:0").unwrap());
    let endpoints = vec![endpoint("api", hung.local_addr().unwrap().port()), endpoint("api", pair.mesh_port)];
    pair.web.directory.write_routes(&Routes { endpoints, intentions: Vec::new() }).unwrap();

    // Each goes to the less busy instance, so one meets the hung one.
    for stream in &[connect(pair.port), connect(pair.port)] {
        stream.set_read_timeout(Some(Duration::from_secs(8))).unwrap();
        assert!(echoes(stream));
    }
}
