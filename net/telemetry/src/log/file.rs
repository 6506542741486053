//! A log file that is begun anew once it is long or old enough.
//!
//! The present file keeps its name; older ones have the time of their end in theirs: `nomad-1795363051732100000.log`.

use std::fs::{self, File, OpenOptions};
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use os::fs::OpenOptionsExt as _;

/// Name of the file where only a folder is given.
const NAME: &str = "nomad.log";

/// The path and rotation settings of a log file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FileSettings {
    /// A file, or a folder when it ends with a slash or is one.
    pub path: PathBuf,
    /// A new file begins after so many bytes; 0 for no limit.
    pub max_bytes: u64,
    /// A new file begins after so long; zero for never.
    pub max_age: Duration,
    /// Older files that are kept; 0 for all.
    pub max_files: usize,
    /// The permission bits of the files.
    pub mode: u32,
}

impl FileSettings {
    /// The file that is written now.
    #[must_use]
    pub fn present_file(&self) -> PathBuf {
        let is_folder = self.path.is_dir() || self.path.to_string_lossy().ends_with('/');
        if is_folder { self.path.join(NAME) } else { self.path.clone() }
    }
}

/// An open log file.
#[derive(Debug)]
pub struct LogFile {
    settings: FileSettings,
    path: PathBuf,
    file: File,
    bytes: u64,
    since: Instant,
}

impl LogFile {
    /// Opens the file, making its folder; what is in it stays.
    ///
    /// # Errors
    /// It cannot be written.
    pub fn open(settings: FileSettings) -> io::Result<Self> {
        let path = settings.present_file();
        if let Some(folder) = path.parent() {
            fs::create_dir_all(folder)?;
        }
        let file = append(&path, settings.mode)?;
        let bytes = file.metadata()?.len();
        Ok(Self { settings, path, file, bytes, since: Instant::now() })
    }

    /// Writes a line, in a new file if the present one is long or old enough.
    ///
    /// # Errors
    /// It cannot be written.
    pub fn write(&mut self, line: &str) -> io::Result<()> {
        self.follow_rename();
        let too_long = self.settings.max_bytes > 0 && self.bytes >= self.settings.max_bytes;
        let too_old = !self.settings.max_age.is_zero() && self.since.elapsed() >= self.settings.max_age;
        if too_long || too_old {
            self.rotate()?;
        }
        let written = self.file.write_all(format!("{line}\n").as_bytes());
        if written.is_ok() {
            self.bytes += line.len() as u64 + 1;
        } else if self.file.metadata().is_ok_and(|now| now.len() > self.bytes) {
            // The beginning of a line that did not fit would spoil the next one.
            self.file.set_len(self.bytes)?;
        }
        written
    }

    /// Opens the path again if the file was moved away, as logrotate does. If that fails, the old file still takes the lines.
    fn follow_rename(&mut self) {
        let identity = |file: io::Result<fs::Metadata>| file.ok().map(|file| os::fs::identity(&file));
        if identity(fs::metadata(&self.path)) != identity(self.file.metadata())
            && let Ok(reopened) = Self::open(self.settings.clone())
        {
            *self = reopened;
        }
    }

    fn rotate(&mut self) -> io::Result<()> {
        let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_nanos();
        let (stem, ending) = self.name_parts();
        match fs::rename(&self.path, self.path.with_file_name(format!("{stem}-{now}{ending}"))) {
            // It has its new name since the last try, and the disk had no room for another file.
            Err(error) if error.kind() == io::ErrorKind::NotFound => {}
            renamed => renamed?,
        }
        self.file = append(&self.path, self.settings.mode)?;
        (self.bytes, self.since) = (0, Instant::now());
        self.forget()
    }

    /// Deletes the oldest files beyond the number that is kept.
    fn forget(&self) -> io::Result<()> {
        if self.settings.max_files == 0 {
            return Ok(());
        }
        let (stem, ending) = self.name_parts();
        let folder = self.path.parent().unwrap_or(Path::new("."));
        let is_old = |path: &PathBuf| {
            let name = path.file_name().map(|name| name.to_string_lossy().into_owned()).unwrap_or_default();
            let time = name.strip_prefix(&format!("{stem}-")).and_then(|rest| rest.strip_suffix(&ending));
            time.is_some_and(|time| !time.is_empty() && time.bytes().all(|byte| byte.is_ascii_digit()))
        };
        let mut old: Vec<PathBuf> =
            fs::read_dir(folder)?.flatten().map(|entry| entry.path()).filter(is_old).collect();
        old.sort();
        let surplus = old.len().saturating_sub(self.settings.max_files);
        old[..surplus].iter().try_for_each(fs::remove_file)
    }

    /// `nomad` and `.log`.
    fn name_parts(&self) -> (String, String) {
        let part = |part: Option<&std::ffi::OsStr>| part.map(|part| part.to_string_lossy().into_owned());
        let ending = part(self.path.extension()).map(|ending| format!(".{ending}"));
        (part(self.path.file_stem()).unwrap_or_default(), ending.unwrap_or_default())
    }
}

fn append(path: &Path, mode: u32) -> io::Result<File> {
    OpenOptions::new().create(true).append(true).mode(mode).open(path)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_that_was_renamed_is_begun_anew() {
        let dir = tempfile::tempdir().unwrap();
        let (path, rotated) = (dir.path().join("agent.log"), dir.path().join("agent.log.1"));
        let settings = FileSettings {
            path: path.clone(),
            max_bytes: 0,
            max_age: Duration::ZERO,
            max_files: 0,
            mode: 0o600,
        };
        let mut log = LogFile::open(settings).unwrap();
        log.write("before").unwrap();

        fs::rename(&path, &rotated).unwrap();
        log.write("after").unwrap();
        assert_eq!([rotated, path].map(|path| fs::read_to_string(path).unwrap()), ["before\n", "after\n"]);
    }

    #[test]
    fn a_long_file_is_followed_by_a_new_one_and_the_oldest_go() {
        let folder = tempfile::tempdir().unwrap();
        let settings = FileSettings {
            path: folder.path().join("logs/"),
            max_bytes: 10,
            max_age: Duration::from_secs(3_600),
            max_files: 2,
            mode: 0o600,
        };
        let mut log = LogFile::open(settings).unwrap();
        for number in 0..5 {
            log.write(&format!("line number {number}")).unwrap();
        }
        let mut texts: Vec<(String, String)> = fs::read_dir(folder.path().join("logs"))
            .unwrap()
            .map(|entry| entry.unwrap().path())
            .map(|path| (path.display().to_string(), fs::read_to_string(path).unwrap()))
            .collect();
        texts.sort();
        let texts: Vec<&str> = texts.iter().map(|(_, text)| text.trim_end()).collect();
        assert_eq!(texts, ["line number 2", "line number 3", "line number 4"]);
    }

    #[test]
    fn a_file_that_was_moved_away_is_begun_anew() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("a.log");
        let settings = FileSettings {
            path: path.clone(),
            max_bytes: 3,
            max_age: Duration::ZERO,
            max_files: 0,
            mode: 0o600,
        };
        let mut log = LogFile::open(settings).unwrap();
        log.write("first").unwrap();
        // As after a change of files whose second half failed.
        fs::rename(&path, folder.path().join("a-1.log")).unwrap();
        log.write("second").unwrap();
        assert_eq!(fs::read_to_string(&path).unwrap(), "second\n");
    }
}
