# An agent that is server and client for this host alone.
data_dir = "/var/lib/nomadctl"

# Whoever reaches the API can run anything. Read `nomadctl help production` before you open it to other hosts.
bind_addr = "127.0.0.1"

server {
  enabled          = true
  bootstrap_expect = 1
}

client {
  enabled = true
}
