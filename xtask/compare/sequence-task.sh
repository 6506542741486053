# The tasks of sequence-job.hcl. They leave traces of their starts and stops on the allocation's disk.
job=$1 revision=$2 fault=$3 features=$4

has() { case ",$features," in *",$1,"*) ;; *) false ;; esac; }

# It is a matter of timing whether a faulty version gets to run, so it leaves no trace.
trace() { [ "$fault" != none ] || echo "$1-$revision" >>"$NOMAD_ALLOC_DIR/data/history"; }

shut_down() {
  trap '' INT TERM
  if has slow-stop; then sleep 4; fi
  trace stop
  exit 0
}

echo "$NOMAD_TASK_NAME" >>"/run/work/starts/$NOMAD_ALLOC_ID"
case $NOMAD_TASK_NAME in
  main) ;;
  sidecar) exec sleep 3600 ;;
  *) trace "$NOMAD_TASK_NAME"; exit ;;
esac

trap shut_down INT TERM
trap 'kill -KILL $! 2>/dev/null' EXIT
if [ "$fault" = exit ] || [ -e "/run/work/crashed/$NOMAD_ALLOC_ID" ]; then exit 3; fi

trace start
if has finishes; then
  [ "$fault" != none ] || echo "$NOMAD_ALLOC_INDEX@$revision" >>"/run/work/$job/finished"
  sleep 1
  exit 0
fi

if [ "$fault" = check ]; then
  sleep 3600 &
else
  busybox httpd -f -p "$NOMAD_PORT_http" -h /run/work &
fi
echo $! >"/run/work/pids/$NOMAD_ALLOC_ID"
wait $!
