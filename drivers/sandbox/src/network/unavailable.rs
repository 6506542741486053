//! The POSIX back end: making or entering a network fails, and there is never one to remove.

use std::collections::BTreeSet;
use std::fs::File;
use std::io;
use std::net::{Ipv4Addr, Ipv6Addr};
use std::path::Path;

use super::{Attachment, Entry, IpVersion};

pub fn has_link(name: &str) -> bool {
    nix::net::if_::if_nametoindex(name).is_ok()
}

pub const fn exists(_path: &Path) -> bool {
    false
}

pub const fn is_bridge_intact(_name: &str, _addresses: &[Ipv4Addr]) -> bool {
    false
}

pub fn cover_again(_pid: i32, _file: &Path, _place: &Path) -> io::Result<bool> {
    unavailable()
}

pub fn join(_entry: &Entry) -> io::Result<()> {
    unavailable()
}

pub fn make_bridge(_name: &str, _address: Ipv4Addr, _prefix: u8) -> io::Result<()> {
    unavailable()
}

pub fn add_bridge_address(_name: &str, _address: Ipv4Addr, _prefix: u8) -> io::Result<()> {
    unavailable()
}

pub fn add_bridge_address6(_name: &str, _address: Ipv6Addr, _prefix: u8) -> io::Result<()> {
    unavailable()
}

pub fn attach(_namespace: &Path, _wanted: Attachment<'_>) -> io::Result<()> {
    unavailable()
}

pub fn ports_of(_bridge: &str) -> io::Result<Vec<String>> {
    unavailable()
}

pub fn create(_path: &Path) -> io::Result<()> {
    unavailable()
}

pub fn enter_new() -> io::Result<()> {
    unavailable()
}

pub fn inside_new<T: Send>(_work: impl FnOnce() -> io::Result<T> + Send) -> io::Result<T> {
    unavailable()
}

pub fn inside<T: Send>(_namespace: &File, _work: impl FnOnce() -> io::Result<T> + Send) -> io::Result<T> {
    unavailable()
}

pub fn add_idle_nat_rule(_version: IpVersion, _comment: &str) -> io::Result<()> {
    unavailable()
}

pub const fn remove_idle_nat_rule(_version: IpVersion, _comment: &str) -> io::Result<()> {
    Ok(())
}

pub const fn remove_link(_name: &str) -> io::Result<()> {
    Ok(())
}

pub const fn remove(_path: &Path) -> io::Result<()> {
    Ok(())
}

pub const fn forget_udp(_ports: &BTreeSet<u16>) -> io::Result<()> {
    Ok(())
}

pub const fn forget_queries_to(_server: Ipv4Addr) -> io::Result<()> {
    Ok(())
}

fn unavailable<T>() -> io::Result<T> {
    Err(os::needs_linux("a process with its own network or DNS settings"))
}
