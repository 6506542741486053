package main

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
)

var busy sync.Map

// oneAtATime aborts a call for a volume while another one runs.
func oneAtATime(ctx context.Context, request any, _ *grpc.UnaryServerInfo, handler grpc.UnaryHandler) (any, error) {
	if about, ok := request.(interface{ GetVolumeId() string }); ok {
		if _, taken := busy.LoadOrStore(about.GetVolumeId(), true); taken {
			return nil, status.Error(codes.Aborted, "another call for the volume is running")
		}
		defer busy.Delete(about.GetVolumeId())
	}
	return handler(ctx, request)
}

// injectFaults logs a call in the file `calls`, and obeys the next word of the file faults/<method>:
//
//	ABORTED, …   fail with that status and echo the request
//	lose         do the work and report a broken connection
//	crash        do the work and exit
//	hang         do nothing until the caller gives up
//	hold-before  create the file `held` and wait for its removal, then do the work if the caller is still there
//	hold-after   the same after the work
func injectFaults(ctx context.Context, request any, info *grpc.UnaryServerInfo, handler grpc.UnaryHandler) (any, error) {
	method := filepath.Base(info.FullMethod)
	text, _ := json.Marshal(request)
	appendLine("calls", method+" "+*nodeID+" "+string(text))
	fault := nextFault(method)
	var code codes.Code
	switch {
	case code.UnmarshalJSON([]byte(strconv.Quote(fault))) == nil:
		return nil, status.Error(code, "injected: "+string(text))
	case fault == "hang":
		<-ctx.Done()
	case fault == "hold-before":
		hold()
	}
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	response, err := handler(ctx, request)
	switch fault {
	case "lose":
		return nil, status.Error(codes.Unavailable, "the answer was lost")
	case "crash":
		os.Exit(1)
	case "hold-after":
		hold()
	}
	return response, err
}

func nextFault(method string) string {
	defer lock().Close()
	script, _ := os.ReadFile(path("faults", method))
	fault, rest, _ := strings.Cut(string(script), " ")
	if fault != "" {
		check(os.WriteFile(path("faults", method), []byte(rest), 0o644))
	}
	return fault
}

func hold() {
	for appendLine("held", *nodeID); exists(path("held")); {
		time.Sleep(10 * time.Millisecond)
	}
}

// Fields that are required wherever a request has them, and the exceptions by method.
var (
	required = []protoreflect.Name{"name", "volume_id", "source_volume_id", "snapshot_id", "node_id", "target_path",
		"staging_target_path", "volume_path", "volume_capability", "volume_capabilities", "capacity_range"}
	optional = map[string][]protoreflect.Name{
		"CreateVolume":           {"capacity_range"},
		"ControllerExpandVolume": {"volume_capability"},
		"ListSnapshots":          {"source_volume_id", "snapshot_id"},
		"NodePublishVolume":      {"staging_target_path"},
		"NodeExpandVolume":       {"staging_target_path", "volume_capability", "capacity_range"},
	}
)

func validate(ctx context.Context, request any, info *grpc.UnaryServerInfo, handler grpc.UnaryHandler) (any, error) {
	message := request.(proto.Message).ProtoReflect()
	for _, name := range required {
		field := message.Descriptor().Fields().ByName(name)
		if field != nil && !message.Has(field) && !slices.Contains(optional[filepath.Base(info.FullMethod)], name) {
			return nil, status.Errorf(codes.InvalidArgument, "%s is missing", name)
		}
	}
	if with, ok := request.(interface{ GetSecrets() map[string]string }); ok && with.GetSecrets()["password"] != *secret {
		return nil, status.Error(codes.Unauthenticated, "wrong password")
	}
	return handler(ctx, request)
}
