# The agents of a run, and the servers beside them.

needs() { [[ " $NEEDS " == *" $1 "* ]]; }

is_server() { [ "$1" = "${AGENTS%% *}" ]; }

spawn_agent() {
  local file files=(".harness/$1.hcl" agent.hcl) flags=()
  if is_server "$1"; then files+=(server.hcl); fi
  if [ "$1" != server ]; then files+=("$1.hcl"); fi
  if needs docker && ! (cd /run/work && grep -qs 'plugin "docker"' "${files[@]}"); then
    files+=(.harness/docker.hcl)
  fi

  for file in "${files[@]}" .harness/offline.hcl; do
    [ ! -e "/run/work/$file" ] || flags+=(-config "/run/work/$file")
  done

  # Tasks inherit the agent's environment.
  spawn "$1" env -u NOMAD_TOKEN -u VAULT_TOKEN -u VAULT_ADDR -u AGENTS -u NEEDS -u PROGRAM -u TIMEOUT \
    $(clock_of "$1") nomad agent "${flags[@]}"
}

# Waits until a spawned process passes a check, and gives up as soon as it has exited.
await_startup() {
  await "! is_running $1 || { $2; }"
  is_running "$1" || { tail -n 8 "/run/work/logs/$1.log" >&2; return 1; }
}

await_agent() {
  local port=4646
  is_server "$1" || port=$((4646 + 10 * ${1#c}))
  await_startup "$1" "request http://127.0.0.1:$port/v1/status/leader | grep -q :"
}

await_node() {
  local ready='.Status == "ready"'
  if needs docker; then ready+=' and .Drivers.docker.Healthy'; fi
  [ "$1" = server ] || await_api nodes "any(.Name == \"$1\" and $ready)"
}

start_agent() {
  spawn_agent "$1"
  await_agent "$1"
  await_node "$1"
}

stop_agent() { terminate "$@"; }

restart_agent() {
  stop_agent "$@"
  start_agent "$1"
}

# A Nomad client that registers before the server has its keys backs off for up to 30 seconds. A restart is quicker.
await_keyring() {
  await_startup "$1" 'request http://127.0.0.1:4646/.well-known/jwks.json | grep -q kid'
  if grep -q 'error registering.*keyring has not been initialized' "/run/work/logs/$1.log"; then
    stop_agent "$1"
    spawn_agent "$1"
  fi
  await_agent "$1"
}

start_cluster() {
  local agent
  for agent in $AGENTS; do
    spawn_agent "$agent"
    if is_server "$agent"; then await_keyring "$agent"; fi
  done

  if needs acl; then
    NOMAD_TOKEN=$(api acl/bootstrap -X POST | jq -er .SecretID)
    export NOMAD_TOKEN
  fi
  for agent in $AGENTS; do
    await_agent "$agent"
    await_node "$agent"
  done
  if needs vault; then trust_workload_identities; fi
}

spawn_docker() {
  spawn docker dockerd --config-file /run/docker.json --exec-opt native.cgroupdriver=cgroupfs --bip 172.17.0.1/16 "$@"
  await_startup docker 'request --unix-socket /run/docker.sock http://localhost/_ping'
}

start_docker() {
  echo '{}' >/run/docker.json
  spawn_docker
  tar -c -C /run/rootfs . | docker import --change 'CMD ["/bin/sleep", "3600"]' - busybox:1
}

start_consul() {
  touch /run/work/consul-agent.hcl
  spawn consul consul agent -dev -log-level info -config-file /run/work/consul-agent.hcl -hcl 'disable_update_check = true'
  await_startup consul 'consul_api status/leader | grep -q :'

  if [ "$PROGRAM" = nomad ]; then
    mkdir -p /var/lib/nginx
    spawn consul-proxy nginx -e stderr -c /run/work/.harness/consul-proxy.conf
    await_startup consul-proxy 'request http://127.0.0.1:8501/v1/status/leader'
  fi
}

stop_consul() {
  if [ "$PROGRAM" = nomad ]; then terminate consul-proxy; fi
  terminate consul KILL
}

start_vault() {
  export VAULT_ADDR=http://127.0.0.1:8200 VAULT_TOKEN=root
  spawn vault vault server -dev -dev-root-token-id root -dev-no-store-token
  await_startup vault 'vault_api secret/config'
}

trust_workload_identities() {
  vault_api sys/auth/jwt-nomad -d '{"type": "jwt"}'
  await vault_api auth/jwt-nomad/config -d '{
    "jwks_url": "http://127.0.0.1:4646/.well-known/jwks.json",
    "jwt_supported_algs": ["RS256", "EdDSA"],
    "default_role": "nomad-workloads"
  }'
  vault_api auth/jwt-nomad/role/nomad-workloads -d '{
    "role_type": "jwt",
    "bound_audiences": ["vault.io"],
    "user_claim": "nomad_job_id",
    "token_period": "30m",
    "token_policies": ["nomad-workloads"]
  }'
  vault_api sys/policies/acl/nomad-workloads -d '{"policy": "path \"secret/*\" { capabilities = [\"read\", \"list\"] }"}'
}
