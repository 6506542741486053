//! The devices of a group. The unified hierarchy has no file for them: the kernel asks a program instead, for every
//! device that a process of the group opens.
//!
//! ```text
//!  makes a file ─▶ yes        a device of the list ─▶ yes        anything else ─▶ no
//! ```
//!
//! Limits: little-endian machines; 256 devices.

use std::fs::File;
use std::io;
use std::os::fd::{AsRawFd, FromRawFd, OwnedFd};
use std::path::Path;

use super::super::DeviceRule;

/// Devices of one group that are looked at.
const MAX_DEVICES: usize = 256;

/// Commands of `bpf`, the kind of program, and where it is attached, by the kernel's numbers.
const LOAD: libc::c_long = 5;
const ATTACH: libc::c_long = 8;
const KIND: u32 = 15;
const PLACE: u32 = 6;
/// Groups below may have programs of their own, which are asked as well.
const TOGETHER: u32 = 2;

/// One instruction, as the kernel reads it.
#[repr(C)]
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Instruction {
    code: u8,
    /// Target in the lower half, source in the upper one.
    registers: u8,
    jump: i16,
    value: i32,
}

/// The start of `union bpf_attr` for a program; the rest counts as zero.
#[repr(C)]
struct LoadRequest {
    kind: u32,
    count: u32,
    instructions: u64,
    license: u64,
    log: [u32; 2],
    log_buffer: u64,
    kernel: u32,
    flags: u32,
}

/// The same to attach one.
#[repr(C)]
struct AttachRequest {
    group: i32,
    program: i32,
    place: u32,
    flags: u32,
}

/// Lets the processes of a group open these devices and no others.
pub(super) fn restrict(group: &Path, allowed: &[DeviceRule]) -> io::Result<()> {
    let instructions = program(&allowed[..allowed.len().min(MAX_DEVICES)]);
    let request = LoadRequest {
        kind: KIND,
        count: u32::try_from(instructions.len()).unwrap_or(u32::MAX),
        instructions: instructions.as_ptr() as u64,
        license: c"Apache-2.0".as_ptr() as u64,
        log: [0; 2],
        log_buffer: 0,
        kernel: 0,
        flags: 0,
    };
    let loaded = bpf(LOAD, &request)?;
    // SAFETY: the kernel has just made this descriptor for us, and nobody else knows it.
    let loaded = unsafe { OwnedFd::from_raw_fd(loaded) };
    let group = File::open(group)?;
    let (group, program) = (group.as_raw_fd(), loaded.as_raw_fd());
    // The group keeps the program from then on.
    bpf(ATTACH, &AttachRequest { group, program, place: PLACE, flags: TOGETHER }).map(drop)
}

#[cfg(posix)]
fn bpf<T>(_command: libc::c_long, _request: &T) -> io::Result<i32> {
    Err(os::needs_linux("a filter of devices"))
}

#[cfg(not(posix))]
fn bpf<T>(command: libc::c_long, request: &T) -> io::Result<i32> {
    // SAFETY: a request of this size that is alive, as is all that it points to; the kernel only reads.
    let result = unsafe { libc::syscall(libc::SYS_bpf, command, &raw const *request, size_of::<T>()) };
    if result < 0 { Err(io::Error::last_os_error()) } else { Ok(i32::try_from(result).unwrap_or(0)) }
}

/// The first argument: kind of device and of access in one word, then its numbers.
fn program(allowed: &[DeviceRule]) -> Vec<Instruction> {
    const ACCESS: u8 = 2;
    const MAJOR: u8 = 3;
    const MINOR: u8 = 4;
    const MAKE: i32 = 1;
    const BLOCKS: i32 = 1;
    const CHARACTERS: i32 = 2;
    let step = |code, registers, jump, value| Instruction { code, registers, jump, value };
    let load = |to: u8, offset| step(0x61, 0x10 | to, offset, 0);
    let unless = |register, value, skip| step(0x55, register, skip, value);
    let answer = |yes: i32| [step(0xb7, 0, 0, yes), step(0x95, 0, 0, 0)];
    let number = |number: u32| i32::try_from(number).unwrap_or(-1);

    let mut program = vec![load(ACCESS, 0), load(MAJOR, 4), load(MINOR, 8)];
    // To make a file is harmless: no mount of a task lets it be opened.
    program.extend([step(0xbf, ACCESS << 4 | 5, 0, 0), step(0x74, 5, 0, 16), unless(5, MAKE, 2)]);
    program.extend(answer(1));
    program.push(step(0x54, ACCESS, 0, 0xffff));
    for device in allowed {
        let kind = if device.block { BLOCKS } else { CHARACTERS };
        program.push(unless(ACCESS, kind, if device.minor.is_some() { 4 } else { 3 }));
        match device.minor {
            Some(minor) => {
                program.extend([unless(MAJOR, number(device.major), 3), unless(MINOR, number(minor), 2)])
            }
            None => program.push(unless(MAJOR, number(device.major), 2)),
        }
        program.extend(answer(1));
    }
    program.extend(answer(0));
    program
}
