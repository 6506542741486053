//! Commands whose standard output cannot be written.

use std::fs::File;
use std::process::{Command, Stdio};

use crate::process::binary;
use crate::recorded_agent::Agent;

pub(crate) fn is_an_error_unless_the_reader_left() {
    let agent = Agent::start(&[("GET /v1/jobs", 200, "[]")]);
    let run = |args: &str, stdout: Stdio| {
        let mut command = Command::new(binary());
        crate::process::without_user_contexts(&mut command);
        let output =
            command.args(args.split(' ')).env("NOMAD_ADDR", &agent.address).stdout(stdout).output().unwrap();
        (output.status.code().unwrap(), String::from_utf8(output.stderr).unwrap())
    };

    for (args, error_code) in
        [("job status", 1), ("operator api -X GET /v1/jobs", 1), ("job plan -help", 255)]
    {
        let (code, stderr) = run(args, File::create("/dev/full").unwrap().into());
        assert_eq!(code, error_code, "{args}");
        assert!(stderr.contains("Error writing output: No space left on device"), "{args}: {stderr}");

        let read_only = File::open("/dev/null").unwrap();
        assert_eq!(run(args, read_only.into()).0, error_code, "{args}");

        let (reader, writer) = std::io::pipe().unwrap();
        drop(reader);
        assert_eq!(run(args, writer.into()), (0, String::new()), "{args}");
    }
}
