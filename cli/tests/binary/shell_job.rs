//! Job files whose one task, `server` of the group `app`, runs a shell script.

/// Lines of a group whose first failure is final.
pub(crate) const NO_RETRIES: &str =
    "restart {\n attempts = 0\n mode = \"fail\"\n}\nreschedule {\n attempts = 0\n unlimited = false\n}";

/// Further lines for the blocks of such a job.
#[derive(Clone, Copy, Default)]
pub(crate) struct Lines<'a> {
    pub(crate) job: &'a str,
    pub(crate) group: &'a str,
    pub(crate) task: &'a str,
}

pub(crate) fn shell_job(id: &str, script: &str, Lines { job, group, task }: Lines<'_>) -> String {
    let resources = if task.contains("resources") { "" } else { "resources {\n cpu = 50\n memory = 64\n}" };
    format!(
        r#"job {id:?} {{
  {job}
  group "app" {{
    {group}
    task "server" {{
      driver       = "raw_exec"
      kill_timeout = "1s"
      config {{
        command = "/bin/sh"
        args    = ["-c", {script:?}]
      }}
      {resources}
      {task}
    }}
  }}
}}
"#
    )
}
