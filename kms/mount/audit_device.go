package mount

import (
	"cmp"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"sync"

	"github.com/signet-kms/signet/audit/ship"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

const maxDevices = 8

var deviceName = regexp.MustCompile(`^[A-Za-z0-9_-]{1,64}$`)

// auditDevices holds the audit devices of a development node. Each is a sink that copies the audit log
// until the node stops. Other nodes have none: there, only the configuration may name a file.
type auditDevices struct {
	mu     sync.Mutex
	byName map[string]*auditDevice
	closed bool
}

type auditDevice struct {
	described wire.Mount
	target    string // the file's real path, or "" for stdout
	shipper   *ship.Shipper
}

// enableDevice starts a copy of the audit log, whose first record is that of this request.
func (s *Service) enableDevice(c *node.Call, name string, req *wire.EnableMountRequest) error {
	d := &s.devices
	d.mu.Lock()
	defer d.mu.Unlock()
	var device *auditDevice
	err := s.node.Read(c, node.Operation{Name: "sys/mounts/write", Need: policy.Update | policy.Sudo}, func(a *gate.Admission) error {
		a.Note("mount", gate.ScrubPath(name))
		sink, err := s.deviceSink(req)
		if err = cmp.Or(err, checkDescription(req.Description.Value), d.checkFree(name, sink.Target)); err != nil {
			return err
		}
		a.Note("file_path", gate.ScrubPath(cmp.Or(sink.Target, ship.Stdout)))
		sink.Name, sink.FirstSeq, sink.Transient = "device-"+name, s.node.Audit.Committed()+1, true
		shipper, err := ship.New(s.node.Audit, ship.Options{Audit: s.node.Config.Audit, Sinks: []ship.Sink{sink}})
		if err != nil {
			return err
		}
		device = &auditDevice{wire.Mount{Type: "file", Path: name + "/", Description: req.Description.Value, Options: req.Options, Local: true}, sink.Target, shipper}
		return nil
	})
	switch {
	case err == nil:
		d.byName[name] = device
		// The caller's next command may be "tail -f". The sink reports it if the file cannot be created.
		if device.target != "" {
			if f, err := os.OpenFile(device.target, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600); err == nil {
				_ = f.Close()
			}
		}
		device.shipper.Start()
	case device != nil:
		device.shipper.Close()
	}
	return err
}

// deviceSink validates a device's type and options.
func (s *Service) deviceSink(req *wire.EnableMountRequest) (none ship.Sink, _ error) {
	if req.Type.Value != "file" {
		return none, errs.Errorf(errs.Unsupported, "the audit device %s is not supported: use file; for other "+
			"destinations, add a sink to the server's configuration", stateerr.Quote(gate.Scrub(req.Type.Value)))
	}
	if !reflect.ValueOf(req.Config).IsZero() || req.SealWrap.Value || req.ExternalEntropyAccess.Value {
		return none, errs.Errorf(errs.Unsupported, "an audit device doesn't support mount settings: it takes only file_path")
	}
	path := cmp.Or(req.Options["file_path"], req.Options["path"])
	for _, name := range slices.Sorted(maps.Keys(req.Options)) {
		if value := req.Options[name]; !((name == "file_path" || name == "path") && value == path || name == "format" && value == "json") {
			return none, errs.Errorf(errs.Unsupported, "the option %s is not supported: an audit device takes only file_path", stateerr.Quote(gate.Scrub(name)))
		}
	}
	switch {
	case path == "stdout" || path == "/dev/stdout":
		return ship.Sink{Kind: ship.Stdout}, nil
	case gate.LooksSecret(path):
		return none, errs.Errorf(errs.BadRequest, "file_path looks like a token or a share")
	case filepath.Ext(path) != ".log":
		// Records contain text from clients, so they must not reach a file that a program executes.
		return none, errs.Errorf(errs.BadRequest, "file_path must be stdout, or a file whose name ends in .log")
	}
	dir, file := filepath.Split(path)
	dir, err := realPath(dir)
	if err != nil {
		return none, errs.Errorf(errs.BadRequest, "file_path cannot be written: %s", gate.Scrub(err.Error()))
	}
	for _, own := range []string{s.node.Config.Audit.Dir, s.node.Config.Store.Dir} {
		own, err := realPath(own)
		if err != nil {
			return none, err
		}
		if rest, err := filepath.Rel(own, dir); err == nil && filepath.IsLocal(rest) {
			return none, errs.Errorf(errs.BadRequest, "file_path must be outside of %s, where the node keeps its own files", own)
		}
	}
	path = filepath.Join(dir, file)
	if err := ship.CheckFile(path); err != nil {
		return none, errs.Errorf(errs.BadRequest, "file_path cannot be written: %v", err)
	}
	return ship.Sink{Kind: ship.File, Target: path}, nil
}

// realPath resolves a path as the kernel does. filepath.Abs would drop "link/.." before the link is followed.
func realPath(path string) (string, error) {
	if !filepath.IsAbs(path) {
		cwd, err := os.Getwd()
		if err != nil {
			return "", err
		}
		path = cwd + "/" + path
	}
	return filepath.EvalSymlinks(path)
}

// checkFree checks that one more device can have this name and target. The caller holds d.mu.
func (d *auditDevices) checkFree(name, target string) error {
	switch {
	case d.closed:
		return errs.Errorf(errs.Sealed, "the node is stopping")
	case !deviceName.MatchString(name) || gate.LooksSecret(name):
		return errs.Errorf(errs.BadRequest, "an audit device's path can have up to 64 letters, digits, - and _")
	case d.byName[name] != nil:
		return errs.Errorf(errs.BadRequest, "path already in use")
	case len(d.byName) >= maxDevices:
		return errs.Errorf(errs.BadRequest, "there are %d audit devices already; disable one first", maxDevices)
	}
	for other, device := range d.byName {
		if device.target == target {
			return errs.Errorf(errs.BadRequest, "file_path is already in use by the audit device %s/", other)
		}
	}
	return nil
}

// disableDevice stops a device once it has the record of this request. found is false if there is none.
func (s *Service) disableDevice(c *node.Call, name string) (found bool, err error) {
	d := &s.devices
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.byName[name] == nil {
		return false, nil
	}
	err = s.node.Read(c, node.Operation{Name: "sys/mounts/delete", Need: policy.Delete | policy.Sudo}, func(a *gate.Admission) error {
		a.Note("mount", name)
		return nil
	})
	if err == nil {
		d.byName[name].shipper.Close()
		delete(d.byName, name)
	}
	return true, err
}

// describe adds the devices to out. One at file/ takes the place of the audit log itself.
func (d *auditDevices) describe(out wire.Mounts) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for name, device := range d.byName {
		out[name+"/"] = device.described
	}
}

// Close flushes and stops the audit devices. Call it before closing the audit log.
func (s *Service) Close() {
	d := &s.devices
	d.mu.Lock()
	defer d.mu.Unlock()
	d.closed = true
	var wg sync.WaitGroup
	for _, device := range d.byName {
		wg.Go(device.shipper.Close)
	}
	wg.Wait()
}
