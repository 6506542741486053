// The process that owns a task, so that the task outlives the plugin. The two communicate through files.

package main

import (
	"context"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// One run of a task; this is the state in its handle.
type run struct {
	Dir, Cgroup string
	Env         []string
}

// Returns the paths of a file of the task's cgroup: with cgroups v1, in every hierarchy.
func (r run) cgroupFiles(name string) []string {
	return must(filepath.Glob(strings.Replace(r.Cgroup, "/cpuset/", "/*/", 1) + "/" + name))
}

func (r run) readCgroup(names ...string) string {
	for _, name := range names {
		for _, path := range r.cgroupFiles(name) {
			text, _ := os.ReadFile(path)
			return strings.TrimSpace(string(text))
		}
	}
	return ""
}

// Returns a command that joins the task's cgroup first.
func (r run) command(ctx context.Context, words []string) *exec.Cmd {
	script := `for file in $0; do echo $$ >$file; done; exec "$@"`
	cmd := exec.CommandContext(ctx, "/bin/sh", append([]string{"-c", script, strings.Join(r.cgroupFiles("cgroup.procs"), " ")}, words...)...)
	cmd.Env = r.Env
	return cmd
}

func (r run) write(name string, value any) {
	check(os.WriteFile(r.Dir+"/new", must(json.Marshal(value)), 0o600))
	check(os.Rename(r.Dir+"/new", r.Dir+"/"+name))
}

// Waits for a file of the shim; nil if the context ends first.
func (r run) await(ctx context.Context, name string) json.RawMessage {
	for ctx.Err() == nil {
		if text, err := os.ReadFile(r.Dir + "/" + name); err == nil {
			return text
		}
		time.Sleep(20 * time.Millisecond)
	}
	return nil
}

func (r run) signal(signal syscall.Signal) {
	text, _ := os.ReadFile(r.Dir + "/pid")
	if pid, err := strconv.Atoi(string(text)); err == nil {
		syscall.Kill(pid, signal)
	}
}

func exitOf(cmd *exec.Cmd) object {
	status := cmd.ProcessState.Sys().(syscall.WaitStatus)
	if status.Signaled() {
		return object{"signal": int(status.Signal())}
	}
	return object{"code": status.ExitStatus()}
}

func shim(r run, words []string) {
	cmd := r.command(context.Background(), words)
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	check(cmd.Start())
	r.write("pid", cmd.Process.Pid)
	cmd.Wait()
	os.Remove(r.Dir + "/pid")
	for r.readCgroup("cgroup.procs") != "" {
		for _, pid := range strings.Fields(r.readCgroup("cgroup.procs")) {
			syscall.Kill(must(strconv.Atoi(pid)), syscall.SIGKILL)
		}
		time.Sleep(20 * time.Millisecond)
	}
	exit := exitOf(cmd)
	exit["oom"] = regexp.MustCompile(`oom_kill [1-9]`).MatchString(r.readCgroup("memory.events", "memory.oom_control"))
	r.write("exit", exit)
}
