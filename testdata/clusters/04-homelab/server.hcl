# The server runs work as well.
datacenter = "home"

server {
  enabled          = true
  bootstrap_expect = 1
}

client {
  enabled    = true
  node_class = "nas"
}

ui {
  enabled = true
}
