//! A decoder of the CRI log format: lines of `TIME STREAM TAG TEXT`, where the tag `P` marks a partial line.

/// Longest entry that is buffered; conmon writes at most 8 KiB.
const MAX_ENTRY: usize = 64 << 10;

/// The entry that has been read in part.
#[derive(Debug, Default)]
pub(crate) struct CriLog {
    entry: Vec<u8>,
}

impl CriLog {
    /// Takes the next bytes of the log and returns what they add to stdout and to stderr.
    pub(crate) fn decode(&mut self, bytes: &[u8]) -> [Vec<u8>; 2] {
        let mut streams = [Vec::new(), Vec::new()];
        for piece in bytes.split_inclusive(|byte| *byte == b'\n') {
            self.entry.extend_from_slice(piece);
            if piece.ends_with(b"\n") || self.entry.len() > MAX_ENTRY {
                // Anything in another format is kept as it is.
                let (stream, text) = parse(&self.entry).unwrap_or((0, &self.entry));
                streams[stream].extend_from_slice(text);
                self.entry.clear();
            }
        }
        streams
    }
}

fn parse(entry: &[u8]) -> Option<(usize, &[u8])> {
    let mut fields = entry.splitn(4, |byte| *byte == b' ').skip(1);
    let stream = match fields.next()? {
        b"stdout" => 0,
        b"stderr" => 1,
        _ => return None,
    };
    match (fields.next()?, fields.next()?) {
        (b"F", text) => Some((stream, text)),
        (b"P", text) => Some((stream, text.strip_suffix(b"\n").unwrap_or(text))),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn both_streams_are_restored_wherever_the_log_is_cut() {
        let log = b"T stdout P pa\nT stderr F a  b\nT stdout F rt\nT stdout F \nstray\nT stdout P \xff\n";
        for cut in 0..log.len() {
            let mut decoder = CriLog::default();
            let ([out, err], [more_out, more_err]) =
                (decoder.decode(&log[..cut]), decoder.decode(&log[cut..]));
            assert_eq!([out, more_out].concat(), b"part\n\nstray\n\xff");
            assert_eq!([err, more_err].concat(), b"a  b\n");
        }
    }
}
