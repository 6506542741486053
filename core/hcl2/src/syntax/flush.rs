//! Takes the indentation off the lines of an indented heredoc, `<<-`.
//!
//! The smallest indentation counts, over all lines and whatever templates are among them: a line that begins with a
//! template has none. Blank lines neither count nor change. After `~}` a line goes on, so that the one below it keeps
//! its indentation; HCL does it so, and job files are written for it.

use std::rc::Rc;

use super::tree::Part;

/// Takes the common indentation off all literals of a template.
pub(super) fn flush(parts: &mut [Part]) {
    let mut lines = Lines { starts: true, least: None, cut: 0 };
    lines.walk(parts);
    let Some(cut) = lines.least.filter(|&least| least > 0) else { return };
    Lines { starts: true, least: None, cut }.walk(parts);
}

/// Goes through the lines of a template: once to measure them, and once more to cut them.
struct Lines {
    /// Whether a line starts at this place.
    starts: bool,
    /// The smallest indentation so far, in characters.
    least: Option<usize>,
    /// Characters to take off each line.
    cut: usize,
}

impl Lines {
    fn walk(&mut self, parts: &mut [Part]) {
        for part in parts {
            match part {
                Part::Literal(text, _) => self.literal(text),
                Part::Interpolation(_) => self.sequence(),
                Part::If { then, otherwise, .. } => {
                    for branch in [then, otherwise] {
                        self.sequence();
                        self.walk(branch);
                    }
                    self.sequence();
                }
                Part::For { body, .. } => {
                    self.sequence();
                    self.walk(body);
                    self.sequence();
                }
            }
        }
    }

    /// Passes what stands between `${` or `%{` and its brace.
    fn sequence(&mut self) {
        if std::mem::take(&mut self.starts) {
            self.least = Some(0);
        }
    }

    fn literal(&mut self, text: &mut Rc<str>) {
        let mut flushed = String::new();
        for line in text.split_inclusive('\n') {
            let rest = line.trim_start();
            let counts = self.starts && !(rest.is_empty() && line.ends_with('\n'));
            self.starts = line.ends_with('\n');
            let indent = line[..line.len() - rest.len()].chars().count();
            if counts {
                self.least = Some(self.least.map_or(indent, |least| least.min(indent)));
            }
            if self.cut > 0 {
                flushed.extend(line.chars().skip(if counts { self.cut } else { 0 }));
            }
        }
        if self.cut > 0 {
            *text = Rc::from(flushed);
        }
    }
}
