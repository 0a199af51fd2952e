//go:build slow && linux

package deployment_test

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"fmt"
	"io"
	mathrand "math/rand/v2"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/daemon"
	"github.com/signet-kms/signet/test/harness/poll"
)

// These types are the parts of Kubernetes' objects that the kubelet below acts on.
type (
	statefulSet struct {
		Spec struct {
			ServiceName string
			Template    struct {
				Metadata struct{ Annotations map[string]string }
				Spec     podSpec
			}
			VolumeClaimTemplates []struct{ Metadata struct{ Name string } }
		}
	}
	podSpec struct {
		TerminationGracePeriodSeconds seconds
		SecurityContext               struct{ RunAsUser, RunAsGroup, FSGroup uint32 }
		Containers                    []container
		Volumes                       []struct {
			Name              string
			ConfigMap, Secret *struct {
				Name, SecretName string
				DefaultMode      os.FileMode
				Optional         bool
			}
		}
	}
	container struct {
		Args []string
		Env  []struct {
			Name, Value string
			ValueFrom   struct{ FieldRef struct{ FieldPath string } }
		}
		Ports []struct {
			Name          string
			ContainerPort int
		}
		VolumeMounts                                []struct{ Name, MountPath string }
		StartupProbe, LivenessProbe, ReadinessProbe probe
		Lifecycle                                   struct {
			PreStop struct {
				Sleep struct{ Seconds seconds }
			}
		}
	}
	probe struct {
		HTTPGet                       struct{ Scheme, Port, Path string }
		PeriodSeconds, TimeoutSeconds seconds
		FailureThreshold              int
	}
)

type seconds int

func (s seconds) duration() time.Duration { return time.Duration(s) * time.Second }

// A kubelet runs the Pods of the release's StatefulSet, and stands in for its Services and for DNS.
//
// A Pod gets a new network namespace and address at each start. Its root directory belongs to root,
// and holds only the programs, /etc/hosts and the volumes.
type kubelet struct {
	release
	network  *apitest.Network
	host     apitest.Host // from which probes and clients connect
	dir      string
	programs map[string]string // name in /usr/bin → path
	prepare  func() error      // runs in the namespace of each new Pod

	mu   sync.Mutex // guards writes to pods, and reads outside the test's goroutine
	pods [3]*pod
}

type pod struct {
	k           *kubelet
	name, root  string
	annotations map[string]string
	outer       podSpec
	spec        container
	host        apitest.Host
	log         daemon.Log

	process        *os.Process
	exited         chan error
	stopProbes     func()
	started, ready atomic.Bool
}

func newKubelet(t *testing.T, r release, network *apitest.Network, programs map[string]string, prepare func() error) *kubelet {
	return &kubelet{release: r, network: network, host: network.AddHost(), dir: t.TempDir(), programs: programs, prepare: prepare}
}

// start starts Pods from the StatefulSet as it is now.
func (k *kubelet) start(ordinals ...int) {
	var set statefulSet
	k.get("/apis/apps/v1", "statefulsets/signet", &set)
	template := set.Spec.Template
	for _, i := range ordinals {
		p := &pod{k: k, name: fmt.Sprint("signet-", i), annotations: template.Metadata.Annotations, outer: template.Spec, spec: template.Spec.Containers[0], host: k.network.AddHost()}
		p.root = filepath.Join(k.dir, p.name)
		for name, path := range k.programs {
			content, err := os.ReadFile(path)
			must(k.t, err)
			p.write("/usr/bin/"+name, content, 0o755)
		}
		for _, claim := range set.Spec.VolumeClaimTemplates {
			dir := p.mountPath(claim.Metadata.Name)
			p.mkdir(dir + "/lost+found")
			must(k.t, os.Chown(p.root+dir, 0, int(p.outer.SecurityContext.FSGroup)))
			must(k.t, os.Chmod(p.root+dir, 0o775|os.ModeSetgid))
		}
		must(k.t, p.host.Do(k.prepare))
		k.mu.Lock()
		k.pods[i] = p
		k.mu.Unlock()
	}
	hosts := ""
	for _, p := range k.pods {
		hosts += fmt.Sprintf("%s %s.%s.%s.svc\n", p.host.IP, p.name, set.Spec.ServiceName, k.namespace)
	}
	for _, p := range k.pods {
		p.write("/etc/hosts", []byte(hosts), 0o644)
	}
	k.syncVolumes()
	for _, i := range ordinals {
		k.pods[i].run()
	}
}

// syncVolumes writes the ConfigMaps and Secrets of all Pods, behind the links that a kubelet makes.
func (k *kubelet) syncVolumes() {
	var secrets struct {
		Items []struct {
			Metadata struct{ Name string }
			Data     map[string][]byte
		}
	}
	k.get("/api/v1", "secrets", &secrets)
	for _, p := range k.pods {
		for _, v := range p.outer.Volumes {
			files, source := map[string][]byte{}, v.Secret
			if v.ConfigMap != nil {
				var config struct{ Data map[string]string }
				source = v.ConfigMap
				k.get("/api/v1", "configmaps/"+source.Name, &config)
				for name, text := range config.Data {
					files[name] = []byte(text)
				}
			}
			for _, s := range secrets.Items {
				if s.Metadata.Name == source.SecretName {
					files = s.Data
				}
			}
			if len(files) == 0 && !source.Optional {
				k.t.Fatalf("the volume %s has no source", v.Name)
			}
			dir, version := p.mountPath(v.Name), ".."+rand.Text()
			p.mkdir(dir + "/" + version)
			for name, content := range files {
				p.write(dir+"/"+version+"/"+name, content, source.DefaultMode|0o440) // fsGroup adds these bits
			}
			p.link(dir+"/..data", version)
			for name := range files {
				p.link(dir+"/"+name, "..data/"+name)
			}
		}
	}
}

func (k *kubelet) awaitReady(ordinals ...int) {
	k.t.Helper()
	for _, i := range ordinals {
		poll.Eventually(k.t, k.pods[i].name+" is ready", k.pods[i].ready.Load)
	}
}

// serve returns the address of the clients' Service, which passes each connection to a ready Pod.
func (k *kubelet) serve() string {
	var service struct {
		Spec struct{ Ports []struct{ TargetPort string } }
	}
	k.get("/api/v1", "services/signet", &service)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(k.t, err)
	k.t.Cleanup(func() { _ = l.Close() })
	pass := func(in net.Conn) {
		defer in.Close()
		k.mu.Lock()
		ready := slices.DeleteFunc(slices.Clone(k.pods[:]), func(p *pod) bool { return !p.ready.Load() })
		k.mu.Unlock()
		if len(ready) == 0 {
			return
		}
		out, err := k.dial(ready[mathrand.N(len(ready))].address(service.Spec.Ports[0].TargetPort))
		if err != nil {
			return
		}
		go func() {
			defer out.Close()
			_, _ = io.Copy(out, in)
		}()
		_, _ = io.Copy(in, out)
	}
	go func() {
		for in, err := l.Accept(); err == nil; in, err = l.Accept() {
			go pass(in)
		}
	}()
	return l.Addr().String()
}

func (k *kubelet) dial(address string) (conn net.Conn, err error) {
	err = k.host.Do(func() error {
		conn, err = net.DialTimeout("tcp", address, 5*time.Second)
		return err
	})
	return conn, err
}

func (p *pod) mountPath(volume string) string {
	for _, m := range p.spec.VolumeMounts {
		if m.Name == volume {
			return m.MountPath
		}
	}
	p.k.t.Fatalf("the volume %s is not mounted", volume)
	return ""
}

func (p *pod) address(port string) string {
	for _, named := range p.spec.Ports {
		if named.Name == port {
			port = strconv.Itoa(named.ContainerPort)
		}
	}
	return net.JoinHostPort(p.host.IP, port)
}

// mkdir makes missing directories in the Pod with mode 0755, whatever the umask is.
func (p *pod) mkdir(dir string) {
	if dir != "/" {
		p.mkdir(filepath.Dir(dir))
	}
	if os.Mkdir(p.root+dir, 0o755) == nil {
		must(p.k.t, os.Chmod(p.root+dir, 0o755))
	}
}

// write replaces a file in the Pod at once. It belongs to root and fsGroup.
func (p *pod) write(path string, content []byte, mode os.FileMode) {
	p.mkdir(filepath.Dir(path))
	next := p.root + path + ".next"
	// A child that is forked meanwhile would hold a program open for writing, and it could not be run.
	syscall.ForkLock.RLock()
	err := os.WriteFile(next, content, mode)
	syscall.ForkLock.RUnlock()
	must(p.k.t, err)
	must(p.k.t, os.Chown(next, 0, int(p.outer.SecurityContext.FSGroup)))
	must(p.k.t, os.Chmod(next, mode))
	must(p.k.t, os.Rename(next, p.root+path))
}

func (p *pod) link(path, target string) {
	must(p.k.t, os.Symlink(target, p.root+path+".next"))
	must(p.k.t, os.Rename(p.root+path+".next", p.root+path))
}

// command prepares the image's entry point.
func (p *pod) command(args ...string) *exec.Cmd {
	cmd, user := exec.Command("/usr/bin/signet", args...), p.outer.SecurityContext
	cmd.Dir = "/"
	cmd.SysProcAttr = &syscall.SysProcAttr{
		Chroot: p.root, Pdeathsig: syscall.SIGKILL,
		Credential: &syscall.Credential{Uid: user.RunAsUser, Gid: user.RunAsGroup, Groups: []uint32{user.FSGroup}},
	}
	for _, v := range p.spec.Env {
		if v.ValueFrom.FieldRef.FieldPath == "metadata.name" {
			v.Value = p.name
		}
		cmd.Env = append(cmd.Env, v.Name+"="+v.Value)
	}
	return cmd
}

// exec runs signet as kubectl exec does, and returns its stdout.
func (p *pod) exec(token, stdin string, args ...string) (out []byte, err error) {
	cmd, stderr := p.command(args...), &daemon.Log{}
	cmd.Env, cmd.Stdin, cmd.Stderr = append(cmd.Env, "SIGNET_TOKEN="+token), strings.NewReader(stdin), stderr
	if err := p.host.Do(func() error { out, err = cmd.Output(); return err }); err != nil {
		return out, fmt.Errorf("%s in %s: %w: %s", cmd, p.name, err, stderr)
	}
	return out, nil
}

// run starts the container and its probes. Whatever would make a kubelet restart it fails the test.
func (p *pod) run() {
	t, cmd := p.k.t, p.command(p.spec.Args...)
	cmd.Stdout, cmd.Stderr = &p.log, &p.log
	waited := make(chan error, 1)
	start := func() error { return p.host.Do(cmd.Start) }
	must(t, daemon.StartOnOwnThread(start, func() { waited <- cmd.Wait() }))
	p.process, p.exited = cmd.Process, make(chan error, 1)
	ctx, cancel := context.WithCancel(t.Context())
	var probes sync.WaitGroup
	p.stopProbes = func() {
		cancel()
		probes.Wait()
	}
	go func() {
		err := <-waited
		if ctx.Err() == nil {
			t.Errorf("%s exited: %v", p.name, err)
		}
		p.exited <- err
		close(p.exited)
	}()
	t.Cleanup(func() {
		p.kill()
		p.log.PrintIfFailed(t, p.name+" at "+p.host.IP)
	})
	// repeat reports each success, and each failure from the threshold on, while report returns true.
	repeat := func(pr probe, report func(ok bool) bool) {
		for failures := 0; ctx.Err() == nil; {
			if failures++; p.try(pr) {
				failures = 0
			}
			if (failures == 0 || failures >= pr.FailureThreshold) && !report(failures == 0) {
				return
			}
			select {
			case <-ctx.Done():
			case <-time.After(pr.PeriodSeconds.duration()):
			}
		}
	}
	probes.Go(func() {
		repeat(p.spec.StartupProbe, func(ok bool) bool { p.started.Store(ok); return false })
		probes.Go(func() { repeat(p.spec.ReadinessProbe, func(ok bool) bool { p.ready.Store(ok); return true }) })
		repeat(p.spec.LivenessProbe, func(ok bool) bool {
			if !ok {
				t.Errorf("%s fails its liveness probe", p.name)
			}
			return ok
		})
	})
}

// try probes once. Like a kubelet, it uses a new connection and verifies no certificate.
func (p *pod) try(pr probe) bool {
	c := http.Client{Timeout: pr.TimeoutSeconds.duration(), Transport: &http.Transport{
		DisableKeepAlives: true, TLSClientConfig: &tls.Config{InsecureSkipVerify: true},
		DialContext: func(_ context.Context, _, address string) (net.Conn, error) { return p.k.dial(address) },
	}}
	response, err := c.Get(pr.HTTPGet.Scheme + "://" + p.address(pr.HTTPGet.Port) + pr.HTTPGet.Path)
	return err == nil && response.Body.Close() == nil && response.StatusCode < 400
}

// terminate deletes the Pod. The Service notices that late. The node must stop cleanly within its
// grace period.
func (p *pod) terminate() {
	t, grace := p.k.t, time.After(p.outer.TerminationGracePeriodSeconds.duration())
	p.stopProbes()
	time.AfterFunc(2*time.Second, func() { p.ready.Store(false) })
	time.Sleep(p.spec.Lifecycle.PreStop.Sleep.Seconds.duration())
	must(t, p.process.Signal(syscall.SIGTERM))
	select {
	case err := <-p.exited:
		must(t, err)
	case <-grace:
		t.Fatalf("%s did not stop within its grace period", p.name)
	}
	p.host.Unplug()
}

// kill ends the Pod without notice.
func (p *pod) kill() {
	p.stopProbes()
	p.ready.Store(false)
	_ = p.process.Kill()
	<-p.exited
	p.host.Unplug()
}

// wipe deletes a claim of a Pod that does not run.
func (p *pod) wipe(claim string) { must(p.k.t, os.RemoveAll(p.root+p.mountPath(claim))) }
