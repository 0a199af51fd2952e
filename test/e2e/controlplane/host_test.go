//go:build slow

package controlplane_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/signet-kms/signet/test/harness/administrator"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/daemon"
	"github.com/signet-kms/signet/test/harness/kube"
	"github.com/signet-kms/signet/test/harness/poll"
)

const (
	page     = "../../../docs/operate/control-plane.md"
	examples = "../../../docs/examples/control-plane"
	// exampleAddresses stands for the Signet nodes in the example files.
	exampleAddresses = "https://signet1.example:8200,https://signet2.example:8200,https://signet3.example:8200"
)

// A host is a control-plane host whose file system is a directory, which also has the example files.
type host struct {
	t      *testing.T
	root   string
	signet *apitest.Cluster
	kube   *kube.Cluster        // nil until it is started
	admin  *administrator.Login // the shell's stored login; while it is nil, the shell has the root token

	addresses string // of the Signet nodes
	monitor   string // the plugin's --listen
	log       *daemon.Log
	kill      func() // kills the plugin
}

func newHost(t *testing.T, nodes int, programs ...string) *host {
	t.Helper()
	for _, p := range programs {
		if _, err := exec.LookPath(p); err != nil {
			t.Skipf("%s is not installed", p)
		}
	}
	t.Parallel()
	root, err := os.MkdirTemp("/tmp", "host") // a socket's path must be short
	must(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(root) })
	h := &host{t: t, root: root, monitor: daemon.AddressForTest(t), log: &daemon.Log{}}
	t.Cleanup(func() { h.log.PrintIfFailed(t, "signet-kube") })

	must(t, os.CopyFS(root, os.DirFS(examples)))
	must(t, os.Mkdir(h.path("bin"), 0o700))
	must(t, os.Symlink(apitest.Binary(t), h.path("bin/signet")))
	const source = "../../../cmd/signet-kube"
	_, err = os.ReadDir(source) // the test cache then notices changed files
	must(t, err)
	build := exec.Command("go", "build", "-C", source, "-buildvcs=false", "-ldflags=-s -w", "-o", h.path("bin"), ".")
	build.Env = append(os.Environ(), "CGO_ENABLED=0", "GOWORK=off")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}

	h.signet = &apitest.Cluster{}
	h.shell(`signet tls ca --dir nodes; signet tls cert node 127.0.0.1 --dir nodes; cp nodes/ca.crt .`)
	h.signet = apitest.NewCluster(t, nodes, h.nodeOptions()...)
	var urls []string
	for _, n := range h.signet.Nodes {
		urls = append(urls, n.URL())
	}
	h.addresses = strings.Join(urls, ",")
	for _, name := range []string{"signet-kube.env", "encryption.yaml"} {
		h.edit(name, h.local)
	}
	return h
}

func (h *host) nodeOptions() []apitest.Option {
	return []apitest.Option{apitest.TLS(h.path("nodes/node.crt"), h.path("nodes/node.key")), apitest.Durability("os")}
}

// logIn makes the shell's user an administrator with the standard role.
func (h *host) logIn() {
	h.t.Helper()
	server := administrator.Server{Address: h.addresses, CACert: h.path("ca.crt"), Root: h.signet.Nodes[0].Root()}
	h.admin = administrator.LogIn(h.t, server, h.root)
}

// rebuildSignet replaces the Signet nodes by one that is made from a backup and tombstones. A restore revokes all
// logins, so the shell continues with the new root token, as docs/recover/disaster-recovery.md does.
func (h *host) rebuildSignet(backup, tombstones string) {
	h.t.Helper()
	for _, n := range h.signet.Nodes {
		n.Kill()
	}
	rebuilt := h.signet.Add("rebuilt", h.nodeOptions()...)
	h.signet = rebuilt.RestoreFrom(h.signet.Nodes[0], h.path(backup), "--tombstones", h.path(tombstones))
	h.addresses = rebuilt.URL()
	h.admin = nil
}

func (h *host) path(name string) string { return filepath.Join(h.root, name) }

// local replaces the examples' paths and addresses in text by those of the test.
func (h *host) local(text string) string {
	return strings.NewReplacer(
		"/etc/", h.root+"/etc/", "/run/", h.root+"/run/", "/var/lib/", h.root+"/var/lib/", "/usr/bin/", h.root+"/bin/", exampleAddresses, h.addresses,
	).Replace(text)
}

func (h *host) edit(name string, change func(string) string) {
	h.t.Helper()
	text, err := os.ReadFile(h.path(name))
	must(h.t, err)
	must(h.t, os.WriteFile(h.path(name), []byte(change(string(text))), 0o600))
}

// shell runs a script as an operator, and returns its output. kubeadm gets the host's root, and no network.
func (h *host) shell(script string) string {
	h.t.Helper()
	cmd := exec.Command("bash", "-euo", "pipefail", "-c", `kubeadm() { unshare --net kubeadm "$@" --rootfs "$PWD"; }`+"\n"+h.local(script))
	cmd.Dir, cmd.Env = h.root, []string{"PATH=" + h.path("bin") + ":" + os.Getenv("PATH"), "HOME=" + h.root}
	if len(h.signet.Nodes) > 0 {
		cmd.Env = append(cmd.Env, "SIGNET_ADDR="+h.addresses, "SIGNET_CACERT="+h.path("ca.crt"))
		if h.admin == nil {
			cmd.Env = append(cmd.Env, "SIGNET_TOKEN="+h.signet.Nodes[0].Root())
		}
	}
	if h.kube != nil {
		cmd.Env = append(cmd.Env, "KUBECONFIG="+h.kube.Kubeconfig)
	}
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		h.t.Fatalf("%s\n%v\n%s%s", script, err, out, &stderr)
	}
	return strings.TrimSpace(string(out))
}

// follow runs the commands under a heading of the page.
func (h *host) follow(heading string) string {
	h.t.Helper()
	text, err := os.ReadFile(page)
	must(h.t, err)
	_, section, _ := strings.Cut(string(text), "\n## "+heading+"\n")
	section, _, _ = strings.Cut(section, "\n## ")
	block := regexp.MustCompile("(?s)```bash\n(.*?)```").FindStringSubmatch(section)
	if block == nil {
		h.t.Fatalf("the page has no commands under %q", heading)
	}
	return h.shell(block[1])
}

// configureKubeadm writes kubeadm.yaml: the configuration of a cluster, with or without the example's settings.
func (h *host) configureKubeadm(withSignet bool) {
	h.t.Helper()
	text, err := os.ReadFile(filepath.Join(examples, "kubeadm.yaml"))
	must(h.t, err)
	if !withSignet {
		text = regexp.MustCompile(`(?m)^(patches:|apiServer:| ).*\n`).ReplaceAll(text, nil)
	}
	own := strings.NewReplacer(
		// kubeadm refuses a loopback address. This one is only written into the manifest.
		"kind: InitConfiguration\n", "kind: InitConfiguration\nlocalAPIEndpoint: {advertiseAddress: 192.0.2.1}\nnodeRegistration: {name: host}\n",
		"kind: ClusterConfiguration\n", "kind: ClusterConfiguration\nkubernetesVersion: "+h.shell("command kubeadm version -o short")+"\n",
	)
	must(h.t, os.WriteFile(h.path("kubeadm.yaml"), []byte(own.Replace(string(text))), 0o600))
}

// apiServerFlags returns the flags about keys in the manifest that kubeadm wrote.
func (h *host) apiServerFlags() []string {
	h.t.Helper()
	manifest, err := os.ReadFile(h.path("etc/kubernetes/manifests/kube-apiserver.yaml"))
	must(h.t, err)
	return regexp.MustCompile(`--(service-account-(key|signing)|encryption)-\S+`).FindAllString(h.local(string(manifest)), -1)
}

func (h *host) restartAPIServer() {
	h.t.Helper()
	h.kube.Kill()
	h.kube.Launch(h.t, h.apiServerFlags()...)
	h.kube.Await(h.t, "/readyz")
}

// container is what a kubelet would run.
type container struct {
	Command                       []string
	Env                           []struct{ Name, Value string }
	LivenessProbe, ReadinessProbe struct{ HTTPGet struct{ Path string } }
}

// staticPod returns the example's container, as the API server accepts it, and makes its directories as a kubelet does.
func (h *host) staticPod() container {
	h.t.Helper()
	var pod struct {
		Spec struct {
			Containers []container
			Volumes    []struct{ HostPath struct{ Path, Type string } }
		}
	}
	must(h.t, json.Unmarshal([]byte(h.local(h.shell("kubectl create -f signet-kube.yaml --dry-run=server --validate=strict --warnings-as-errors -o json"))), &pod))
	for _, v := range pod.Spec.Volumes {
		if v.HostPath.Type == "DirectoryOrCreate" {
			must(h.t, os.MkdirAll(v.HostPath.Path, 0o755))
		}
	}
	return pod.Spec.Containers[0]
}

// startPlugin runs a container without capabilities, and waits until it is live.
func (h *host) startPlugin(c container, flags ...string) {
	h.t.Helper()
	args := slices.Concat(c.Command, flags, strings.Fields(h.local("--socket-dir=/run/signet-kube --state-dir=/var/lib/signet-kube --listen="+h.monitor)))
	if os.Geteuid() == 0 {
		args = append([]string{"setpriv", "--bounding-set=-all", "--inh-caps=-all", "--no-new-privs", "--pdeathsig=keep"}, args...)
	}
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Stderr, cmd.Env = h.log, []string{}
	for _, v := range c.Env {
		cmd.Env = append(cmd.Env, v.Name+"="+v.Value)
	}
	daemon.SignalOnParentExit(cmd, syscall.SIGKILL)
	must(h.t, cmd.Start())
	h.kill = sync.OnceFunc(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})
	h.t.Cleanup(h.kill)
	h.awaitPlugin(c.LivenessProbe.HTTPGet.Path, http.StatusOK, "")
}

// awaitPlugin waits until the plugin answers with a status and a text.
func (h *host) awaitPlugin(path string, status int, text string) {
	h.t.Helper()
	poll.Succeeds(h.t, func() error {
		resp, err := http.Get("http://" + h.monitor + path)
		if err != nil {
			return err
		}
		defer resp.Body.Close()
		if body, _ := io.ReadAll(resp.Body); resp.StatusCode != status || !strings.Contains(string(body), text) {
			return fmt.Errorf("%s: %d %s, want %d and %q", path, resp.StatusCode, body, status, text)
		}
		return nil
	})
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
