package main

import (
	"log"
	"testing"

	"github.com/kubernetes-csi/csi-test/v5/pkg/sanity"
)

// TestSanity shows that the driver, which the orchestrator is tested against, follows the specification.
func TestSanity(t *testing.T) {
	*storage, *nodeID = t.TempDir(), "node"
	config := sanity.NewTestConfig()
	config.Address, config.TargetPath, config.StagingPath = "unix://"+path("csi.sock"), path("target"), path("staging")
	go func() { log.Fatal(serve(path("csi.sock"))) }()
	sanity.Test(t, config)
}
