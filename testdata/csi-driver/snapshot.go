package main

import (
	"context"
	"maps"
	"os"
	"time"

	"github.com/container-storage-interface/spec/lib/go/csi"
	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/types/known/timestamppb"
)

// CreateSnapshot reports a snapshot as ready from the second call on.
func (d *driver) CreateSnapshot(_ context.Context, r *csi.CreateSnapshotRequest) (*csi.CreateSnapshotResponse, error) {
	id := makeID("snap-", r.Name)
	if known := d.Snapshots[id]; known != nil {
		require(known.Source == r.SourceVolumeId, codes.AlreadyExists, "the snapshot is of another volume")
		known.Ready = true
	} else {
		d.Snapshots[id] = &snapshot{Source: r.SourceVolumeId, Size: d.volume(r.SourceVolumeId).Size, Created: time.Now().Unix()}
		run("cp", "-a", path("volumes", r.SourceVolumeId), path("snapshots", id))
	}
	return &csi.CreateSnapshotResponse{Snapshot: d.describe(id)}, nil
}

func (d *driver) DeleteSnapshot(_ context.Context, r *csi.DeleteSnapshotRequest) (*csi.DeleteSnapshotResponse, error) {
	if d.Snapshots[r.SnapshotId] != nil {
		check(os.RemoveAll(path("snapshots", r.SnapshotId)))
		delete(d.Snapshots, r.SnapshotId)
	}
	return &csi.DeleteSnapshotResponse{}, nil
}

func (d *driver) ListSnapshots(_ context.Context, r *csi.ListSnapshotsRequest) (*csi.ListSnapshotsResponse, error) {
	wanted := maps.Clone(d.Snapshots)
	maps.DeleteFunc(wanted, func(id string, s *snapshot) bool {
		return (r.SnapshotId != "" && r.SnapshotId != id) || (r.SourceVolumeId != "" && r.SourceVolumeId != s.Source)
	})
	ids, next := page(wanted, r.StartingToken, r.MaxEntries)
	response := &csi.ListSnapshotsResponse{NextToken: next}
	for _, id := range ids {
		response.Entries = append(response.Entries, &csi.ListSnapshotsResponse_Entry{Snapshot: d.describe(id)})
	}
	return response, nil
}

func (d *driver) describe(id string) *csi.Snapshot {
	s := d.Snapshots[id]
	created := &timestamppb.Timestamp{Seconds: s.Created}
	return &csi.Snapshot{SnapshotId: id, SourceVolumeId: s.Source, SizeBytes: s.Size, CreationTime: created, ReadyToUse: s.Ready}
}
