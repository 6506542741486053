//! Packets in a stream: each follows its length, in two bytes of network order.

use std::io;

use bytes::{Buf as _, BufMut as _, BytesMut};

/// The largest packet that QUIC announces it will take. The first bytes of TLS, HTTP and SSH all read as more.
pub(super) const MAX_PACKET: usize = 1_472;
const HEADER: usize = 2;

pub(super) fn encode(packet: &[u8], stream: &mut BytesMut) {
    stream.put_u16(u16::try_from(packet.len()).expect("a packet fits into a datagram"));
    stream.extend_from_slice(packet);
}

/// Moves the next packet into `packet`, and returns its length; `None` until all of it has arrived.
pub(super) fn decode(stream: &mut BytesMut, packet: &mut [u8]) -> io::Result<Option<usize>> {
    let Some(header) = stream.first_chunk::<HEADER>() else { return Ok(None) };
    let length = usize::from(u16::from_be_bytes(*header));
    if !(1..=MAX_PACKET.min(packet.len())).contains(&length) {
        return Err(io::Error::new(io::ErrorKind::InvalidData, "the other side speaks another protocol"));
    }
    if stream.len() < HEADER + length {
        return Ok(None);
    }

    stream.advance(HEADER);
    stream.copy_to_slice(&mut packet[..length]);
    Ok(Some(length))
}

#[cfg(test)]
mod tests {
    use fastrand::Rng;

    use super::*;

    /// Feeds bytes in pieces of any size, and returns the packets up to the first error.
    fn decode_in_pieces(mut bytes: &[u8], rng: &mut Rng) -> Vec<Vec<u8>> {
        let (mut stream, mut packet, mut packets) = (BytesMut::new(), [0; MAX_PACKET], Vec::new());
        while !bytes.is_empty() {
            let most = if rng.bool() { 3 } else { 4_000 };
            stream.extend_from_slice(bytes.split_off(..rng.usize(1..=most.min(bytes.len()))).unwrap());
            loop {
                match decode(&mut stream, &mut packet) {
                    Ok(Some(length)) => packets.push(packet[..length].to_vec()),
                    Ok(None) => break,
                    Err(_) => return packets,
                }
            }
            assert!(stream.len() < HEADER + MAX_PACKET, "less than a packet is held back");
        }
        packets
    }

    fn encode_all(packets: &[Vec<u8>]) -> BytesMut {
        let mut stream = BytesMut::new();
        packets.iter().for_each(|packet| encode(packet, &mut stream));
        stream
    }

    #[test]
    fn packets_survive_any_split_and_damage_invents_no_byte() {
        for seed in 0..20_000 {
            let mut rng = Rng::with_seed(seed);
            let lengths = [1, 2, 7, rng.usize(1..MAX_PACKET), MAX_PACKET];
            let mut packets: Vec<_> = (0..6).map(|_| vec![0; rng.choice(lengths).unwrap()]).collect();
            packets.iter_mut().for_each(|packet| rng.fill(packet));
            let mut stream = encode_all(&packets).to_vec();
            assert_eq!(decode_in_pieces(&stream, &mut rng), packets, "seed {seed}");

            let place = rng.usize(..stream.len());
            match rng.u8(..3) {
                0 => stream[place % 16] = rng.u8(..8),
                1 => stream.insert(place, rng.u8(..)),
                _ => stream.truncate(place),
            }
            assert!(stream.starts_with(&encode_all(&decode_in_pieces(&stream, &mut rng))), "seed {seed}");
        }
    }
}
