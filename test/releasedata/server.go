package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"time"

	"github.com/signet-kms/signet/test/harness/daemon"
	"github.com/signet-kms/signet/test/harness/softhsm"
)

// server runs the release's binary on one data directory.
type server struct {
	binary, dir string
	m           *manifest
	reads       []string      // paths to read at the end of the scenario
	settings    string        // further lines of the configuration
	hsm         softhsm.Store // the token of the device
	device      string        // the configuration's device block, if any
	process     *daemon.Process
	api         *daemon.Client
	log         daemon.Log // combined output of every run of the server
}

func (d *server) start() error {
	config, err := daemon.Config{
		DataDir:  filepath.Join(d.dir, "data"),
		AuditDir: filepath.Join(d.dir, "audit"),
		ExtraHCL: d.settings + d.device,
	}.Write(d.dir)
	if err != nil {
		return err
	}
	d.process, err = daemon.Start(context.Background(), daemon.Options{Binary: d.binary, Args: []string{"server", "--config", config}, Log: &d.log})
	if err != nil {
		return err
	}
	d.api = daemon.NewClient(d.process.URL, d.m.RootToken)
	return nil
}

// end stops or kills the server process, and records in the manifest how it ended.
func (d *server) end(how string) error {
	d.api.CloseIdle()
	d.m.Processes = append(d.m.Processes, how)
	if how == killed {
		d.process.Kill()
		return nil
	}
	return d.process.Stop(daemon.StopTimeout)
}

// restart stops or kills the server, starts it again and unseals it.
func (d *server) restart(how string) error {
	if err := d.end(how); err != nil {
		return err
	}
	if err := d.start(); err != nil {
		return err
	}
	return d.unseal()
}

// abandon kills the process if an error left it running.
func (d *server) abandon() {
	if d.process != nil {
		d.process.Kill()
	}
}

// reply is a decoded response.
type reply struct {
	status int
	body   struct {
		Code   string          `json:"code"`
		Errors []string        `json:"errors"`
		Data   json.RawMessage `json:"data"`
		Auth   struct {
			ClientToken   string `json:"client_token"`
			LeaseDuration int64  `json:"lease_duration"`
		} `json:"auth"`
	}
}

// unsupported reports whether the server's release lacks the endpoint or the feature.
func (r *reply) unsupported() bool {
	return r.body.Code == "unsupported" || r.body.Code == "unsupported_path"
}

// send makes one request as root.
func (d *server) send(method, path string, body any) (*reply, error) {
	status, all, err := d.api.Do(context.Background(), method, path, body)
	if err != nil {
		return nil, err
	}
	r := &reply{status: status}
	if len(all) > 0 {
		err = json.Unmarshal(all, &r.body)
	}
	return r, err
}

// must is like send, but returns an error unless the request succeeds.
func (d *server) must(method, path string, body any) (*reply, error) {
	r, err := d.send(method, path, body)
	if err == nil && r.status > 299 {
		err = fmt.Errorf("%s %s: status %d: %s", method, path, r.status, strings.Join(r.body.Errors, "; "))
	}
	return r, err
}

type object = map[string]any

// write is a POST request.
type write struct {
	path string
	body object
}

// post sends writes in order, and stops at the first one that fails.
func (d *server) post(writes ...write) error {
	for _, w := range writes {
		if _, err := d.must(http.MethodPost, w.path, w.body); err != nil {
			return err
		}
	}
	return nil
}

// postWith sends a POST that has only these headers and no body. It decodes a successful response into
// out, and returns its cookies.
func (d *server) postWith(path string, out any, headers map[string]string) ([]*http.Cookie, error) {
	req, err := http.NewRequest(http.MethodPost, d.process.URL+"/v1/"+path, nil)
	if err != nil {
		return nil, err
	}
	for name, value := range headers {
		req.Header.Set(name, value)
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return nil, err
	}
	defer func() { _ = resp.Body.Close() }()
	if resp.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("POST %s: status %d", path, resp.StatusCode)
	}
	return resp.Cookies(), json.NewDecoder(resp.Body).Decode(out)
}

// recordResponse sends a request and adds the response to the manifest, whatever its status.
func (d *server) recordResponse(method, path string, body map[string]any) error {
	r, err := d.send(method, path, body)
	if err != nil {
		return err
	}
	d.m.Answers = append(d.m.Answers, answer{method, path, body, r.status, r.body.Code, r.body.Data})
	return nil
}

// awaitSnapshot waits for a raft snapshot. Raft checks once or twice a minute whether one is due.
func (d *server) awaitSnapshot() error {
	for deadline := time.Now().Add(5 * time.Minute); time.Now().Before(deadline); time.Sleep(time.Second) {
		found, err := filepath.Glob(filepath.Join(d.dir, "data", "raft", "snapshots", "*", "state.bin"))
		if err != nil {
			return err
		}
		for _, name := range found {
			if !strings.HasSuffix(filepath.Dir(name), ".tmp") {
				return nil
			}
		}
	}
	return errors.New("raft has taken no snapshot")
}
