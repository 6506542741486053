package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// state is what all instances share, in the file state.json.
type state struct {
	Nodes     map[string]bool
	Volumes   map[string]*volume
	Snapshots map[string]*snapshot
}

type volume struct {
	Size     int64
	Loop     bool
	Device   string
	Attached map[string]bool // read-only, by node
	Staged   map[string]bool // by node and path
	Targets  map[string]bool // by node and path
}

type snapshot struct {
	Source  string
	Size    int64
	Created int64
	Ready   bool
}

func newVolume(size int64, loop bool) *volume {
	return &volume{Size: size, Loop: loop, Attached: map[string]bool{}, Staged: map[string]bool{}, Targets: map[string]bool{}}
}

// transaction runs a call on the shared state, and turns what check and require raise into its error.
func (d *driver) transaction(ctx context.Context, request any, _ *grpc.UnaryServerInfo, handler grpc.UnaryHandler) (_ any, err error) {
	defer func() {
		if raised := recover(); raised != nil {
			err = raised.(error)
		}
	}()
	defer lock().Close()
	d.state = state{map[string]bool{*nodeID: true}, map[string]*volume{}, map[string]*snapshot{}}
	if saved, err := os.ReadFile(path("state.json")); err == nil {
		check(json.Unmarshal(saved, &d.state))
	}
	response, err := handler(ctx, request)
	saved, _ := json.Marshal(d.state)
	check(os.WriteFile(path("state.new"), saved, 0o644))
	check(os.Rename(path("state.new"), path("state.json")))
	return response, err
}

func lock() *os.File {
	file, err := os.Create(path("lock"))
	check(err)
	check(syscall.Flock(int(file.Fd()), syscall.LOCK_EX))
	return file
}

func (d *driver) volume(id string) *volume {
	if *bare && d.Volumes[id] == nil && exists(path("volumes", id)) {
		d.Volumes[id] = newVolume(0, false)
	}
	require(d.Volumes[id] != nil, codes.NotFound, "no volume "+id)
	return d.Volumes[id]
}

func check(err error) {
	if err != nil {
		panic(status.Error(codes.Internal, err.Error()))
	}
}

func require(holds bool, code codes.Code, message string) {
	if !holds {
		panic(status.Error(code, message))
	}
}

// rule is a requirement that a correct orchestrator never breaks. Tests read the file of violations.
func rule(holds bool, message string) {
	if !holds {
		appendLine("violations", *nodeID+": "+message)
	}
	require(holds, codes.FailedPrecondition, message)
}

func appendLine(name, line string) {
	file, err := os.OpenFile(path(name), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644)
	check(err)
	defer file.Close()
	_, err = fmt.Fprintln(file, line)
	check(err)
}

func run(program string, args ...string) string {
	output, err := exec.Command(program, args...).CombinedOutput()
	require(err == nil, codes.Internal, fmt.Sprintf("%s: %v: %s", program, err, output))
	return strings.TrimSpace(string(output))
}

func exists(file string) bool {
	_, err := os.Stat(file)
	return err == nil
}
