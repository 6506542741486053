// Command csi-driver is a strict CSI plugin for tests and for trying volumes out on one host.
//
// A volume is a directory, or with the parameter backing=loop an image on a loop device. Instances that share a
// storage directory act as nodes of the same storage system.
package main

import (
	"context"
	"flag"
	"log"
	"net"
	"os"
	"path/filepath"
	"strings"

	"github.com/container-storage-interface/spec/lib/go/csi"
	"google.golang.org/grpc"
)

var (
	storage = flag.String("storage", "", "directory of the volumes")
	nodeID  = flag.String("node", "", "name of this node")
	offline = flag.Bool("offline", false, "expand only volumes that are not attached")
	bare    = flag.Bool("bare", false, "neither attach nor stage; any directory in the storage is a volume")
	secret  = flag.String("secret", "", "value that the secret `password` must have")
)

type driver struct {
	csi.UnimplementedIdentityServer
	csi.UnimplementedControllerServer
	csi.UnimplementedNodeServer
	state
}

func main() {
	flag.Parse()
	if *storage == "" || *nodeID == "" {
		log.Fatal("-storage and -node are required")
	}
	log.Fatal(serve(strings.TrimPrefix(os.Getenv("CSI_ENDPOINT"), "unix://")))
}

// serve fails on a stale socket: removing it is the orchestrator's job.
func serve(socket string) error {
	for _, dir := range []string{"volumes", "snapshots", "faults"} {
		check(os.MkdirAll(path(dir), 0o755))
	}
	listener, err := net.Listen("unix", socket)
	if err != nil {
		return err
	}
	d := &driver{}
	server := grpc.NewServer(grpc.ChainUnaryInterceptor(oneAtATime, injectFaults, validate, d.transaction))
	csi.RegisterIdentityServer(server, d)
	csi.RegisterControllerServer(server, d)
	csi.RegisterNodeServer(server, d)
	return server.Serve(listener)
}

func (*driver) Probe(context.Context, *csi.ProbeRequest) (*csi.ProbeResponse, error) {
	return &csi.ProbeResponse{}, nil
}

func (*driver) GetPluginInfo(context.Context, *csi.GetPluginInfoRequest) (*csi.GetPluginInfoResponse, error) {
	return &csi.GetPluginInfoResponse{Name: "local.csi.test", VendorVersion: "1.0.0"}, nil
}

func (*driver) GetPluginCapabilities(context.Context, *csi.GetPluginCapabilitiesRequest) (*csi.GetPluginCapabilitiesResponse, error) {
	expansion := &csi.PluginCapability_VolumeExpansion{Type: csi.PluginCapability_VolumeExpansion_ONLINE}
	if *offline {
		expansion.Type = csi.PluginCapability_VolumeExpansion_OFFLINE
	}
	service := func(kind csi.PluginCapability_Service_Type) *csi.PluginCapability {
		return &csi.PluginCapability{Type: &csi.PluginCapability_Service_{Service: &csi.PluginCapability_Service{Type: kind}}}
	}
	return &csi.GetPluginCapabilitiesResponse{Capabilities: []*csi.PluginCapability{
		service(csi.PluginCapability_Service_CONTROLLER_SERVICE),
		service(csi.PluginCapability_Service_VOLUME_ACCESSIBILITY_CONSTRAINTS),
		{Type: &csi.PluginCapability_VolumeExpansion_{VolumeExpansion: expansion}},
	}}, nil
}

func path(parts ...string) string {
	return filepath.Join(append([]string{*storage}, parts...)...)
}
