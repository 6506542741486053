job "yearly" {
  type        = "batch"
  datacenters = ["nowhere"]
  periodic {
    crons = ["0 0 1 1 *"]
  }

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
