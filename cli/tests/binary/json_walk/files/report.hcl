job "report" {
  type = "batch"
  parameterized {}

  group "group" {
    task "task" {
      driver = "raw_exec"
      config {
        command = "/bin/sh"
        args    = ["-c", "true"]
      }
      resources {
        cpu    = 20
        memory = 32
      }
    }
  }
}
