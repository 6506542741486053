// Commands in a task.

package main

import (
	"io"
	"os"
	"os/exec"

	"github.com/creack/pty"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// Sends what is written to it as stdout or stderr.
type output struct {
	call   *call
	stream string
}

func (o output) Write(data []byte) (int, error) {
	return len(data), o.call.send(object{o.stream: object{"data": data}})
}

func execTask(c *call, r run) error {
	cmd := r.command(c.stream.Context(), c.Command)
	stdout, _ := cmd.Output()
	return c.send(object{"stdout": stdout, "result": exitOf(cmd)})
}

func execStreaming(c *call, r run) error {
	if quirk("no-streaming") {
		return status.Error(codes.Unimplemented, "no streaming")
	}
	if _, err := exec.LookPath(c.Setup.Command[0]); err != nil {
		return err
	}
	cmd := r.command(c.stream.Context(), c.Setup.Command)
	if c.Setup.Tty {
		terminal := must(pty.StartWithSize(cmd, c.Size))
		defer terminal.Close()
		go feed(c, terminal, terminal)
		io.Copy(output{c, "stdout"}, terminal)
	} else {
		cmd.Stdout, cmd.Stderr = output{c, "stdout"}, output{c, "stderr"}
		go feed(c, must(cmd.StdinPipe()), nil)
		check(cmd.Start())
	}
	cmd.Wait()
	return c.send(object{"exited": true, "result": exitOf(cmd)})
}

func feed(c *call, stdin io.WriteCloser, terminal *os.File) {
	for input, err := c.receive(); err == nil; input, err = c.receive() {
		stdin.Write(input.Stdin.Data)
		if input.Size != nil {
			pty.Setsize(terminal, input.Size)
		}
		if input.Stdin.Close {
			stdin.Close()
		}
	}
}
