//go:build slow

package signingtools_test

import (
	"strconv"
	"testing"

	"github.com/signet-kms/signet/test/harness/apitest"
)

const engine = "/usr/lib/*/engines-3/pkcs11.so"

// sanitized returns the compiler's arguments for the module and one of its test programs.
func sanitized(t *testing.T, program string) string {
	return " -g -Wall -Wextra -Werror -pthread -fsanitize=address,undefined -fno-sanitize-recover=all -no-pie " +
		"-isystem /usr/include/p11-kit-1 '" + apitest.ModuleSources(t) + "'/{*.c,test/" + program + ".c} -o " + program
}

func TestModuleUnderAddressSanitizer(t *testing.T) {
	arguments := sanitized(t, "check")
	t.Parallel()
	h := newHost(t, apitest.New(t))
	h.run("for type in ecdsa-p256 rsa-2048 ed25519; do signet key create $type --type $type; done; cc" + arguments)
	received := h.run("signet agent --key ecdsa-p256,rsa-2048,ed25519 -- ./check")
	if recorded := strconv.Itoa(h.successes("transit/sign")); recorded != received {
		t.Errorf("the program received %s signatures, but the audit log has %s", received, recorded)
	}
}

func TestModuleSurvivesABrokenAgent(t *testing.T) {
	arguments := sanitized(t, "fuzz")
	apitest.Needs(t, "clang", "/usr/lib/llvm-*/lib/clang/*/lib/linux/libclang_rt.fuzzer-*")
	t.Parallel()
	h := &host{T: t, dir: t.TempDir()}
	h.run("clang -fsanitize=fuzzer -Wl,--wrap=connect" + arguments)
	h.run("./fuzz -seed=1 -runs=10000 -len_control=0 -max_len=1024 -close_fd_mask=2")
}

func TestOpenSSLVerifiesEveryMechanism(t *testing.T) {
	module := apitest.Module(t)
	apitest.Needs(t, "openssl", "pkcs11-tool", "ssh-keygen", engine)
	t.Parallel()
	h := newHost(t, apitest.New(t))
	const long = "a-name-that-is-too-long-for-a-token-label"
	h.env = append(h.env, "PKCS11_MODULE_PATH="+module)
	h.run(`for type in ed25519 rsa-2048 ecdsa-p{256,384,521}; do
	signet key create $type --type $type
	signet key read $type --public > $type.pem
done
for n in 1 2; do signet key create ` + long + `$n --type ed25519; done
seq 2000 > message`)
	h.agent("--key ed25519,rsa-2048,ecdsa-p256,ecdsa-p384,ecdsa-p521 --key=" + long + "{1,2} --key " + long + "1:1")
	h.run(`check() {
	openssl dgst "${@:2}" -engine pkcs11 -keyform engine -sign pkcs11:token=$1 -out signature message
	openssl dgst "${@:2}" -verify $1.pem -signature signature message
}
for hash in -sha{224,256,384,512}; do
	for key in rsa-2048 ecdsa-p{256,384,521}; do check $key $hash; done
	for salt in 1 digest -2; do check rsa-2048 $hash -sigopt rsa_padding_mode:pss -sigopt rsa_pss_saltlen:$salt; done
done
pkcs11-tool --module "$PKCS11_MODULE_PATH" --token-label ed25519 --sign -m EDDSA -i message -o signature
openssl pkeyutl -verify -pubin -inkey ed25519.pem -rawin -in message -sigfile signature
ssh-keygen -D "$PKCS11_MODULE_PATH" | grep -F "$(signet key read ecdsa-p384 --ssh)"
test $(pkcs11-tool --module "$PKCS11_MODULE_PATH" -L | grep 'token label' | sort -u | wc -l) = 8`)
	h.fails("Data invalid", "openssl dgst -sha1 -engine pkcs11 -keyform engine -sign pkcs11:token=rsa-2048 message")
}

func TestJavaSeesTheCertificateChain(t *testing.T) {
	module := apitest.Module(t)
	apitest.Needs(t, "openssl", "jar", "jarsigner")
	t.Parallel()
	h := newHost(t, apitest.New(t))
	h.write("signet.cfg", "name = Signet\nslotListIndex = 1\nlibrary = "+module)
	h.run(`signet key create other --type ed25519
signet key create app --type rsa-2048
openssl req -x509 -newkey ed25519 -noenc -keyout ca.key -subj /CN=authority -out ca.pem
signet key csr app --subject CN=app | openssl x509 -req -CA ca.pem -CAkey ca.key | cat - ca.pem | signet key set-certificate app -
signet key rotate app
jar --create --file app.jar ca.pem
signet agent --key other,app -- jarsigner -keystore NONE -storetype PKCS11 -storepass unused \
	-addprovider SunPKCS11 -providerArg signet.cfg app.jar app
jarsigner -verify -verbose -certs app.jar > report
grep 'jar verified' report
grep 'X.509, CN=authority' report`)
}

// sshd runs without privileges or a port, as ssh's proxy command. libnss-wrapper provides its user.
func TestOpenSSH(t *testing.T) {
	needsRoot(t)
	apitest.Needs(t, "ssh", "setpriv", "/usr/sbin/sshd", "/usr/lib/*/libnss_wrapper.so")
	t.Parallel()
	h := newHost(t, apitest.New(t))
	h.write("passwd", "deploy:x:4711:4711::"+h.dir+":/bin/sh\n")
	h.write("group", "deploy:x:4711:\n")
	h.write("sshd_config", "HostKey "+h.dir+"/host.pub\nHostKeyAgent "+h.dir+"/run/ssh.sock\nTrustedUserCAKeys "+h.dir+
		"/ca.pub\nAuthorizedKeysFile authorized_keys\nStrictModes no\nUsePAM no\n")
	h.write("ssh_config", "BatchMode yes\nStrictHostKeyChecking yes\nUserKnownHostsFile known_hosts\nIdentityFile none\n"+
		"ProxyCommand setpriv --reuid 4711 --regid 4711 --clear-groups env LD_PRELOAD=libnss_wrapper.so "+
		"NSS_WRAPPER_PASSWD="+h.dir+"/passwd NSS_WRAPPER_GROUP="+h.dir+"/group /usr/sbin/sshd -i -e -f "+h.dir+"/sshd_config\n")
	h.run(`umask 022
for key in host ca; do signet key create $key --type ed25519; signet key read $key --ssh > $key.pub; done
echo "localhost $(cat host.pub)" > known_hosts`)
	h.agent("--key host --socket-group 4711")
	h.run(`umask 022
for type in ed25519 ecdsa-p256 rsa-2048; do
	signet key create $type --type $type
	signet key read $type --ssh > authorized_keys
	signet agent --key $type -- ssh -F ssh_config deploy@localhost true
done
ssh-keygen -q -t ed25519 -N '' -f id
signet agent --key ca -- ssh-keygen -U -s ca.pub -I test -n deploy -V +1h id.pub
ssh -F ssh_config -i id deploy@localhost true`)
	if n := h.successes("transit/sign"); n != 4+3+1 {
		t.Errorf("the audit log has %d signatures, want those of 4 handshakes, 3 logins, and a certificate", n)
	}
	h.run(`signet key read ed25519 --ssh > user.pub
signet agent --key ca -- ssh-keygen -U -s ca.pub -I test -n deploy user.pub
signet agent --key ed25519 -- ssh-keygen -Y sign -n file -f user-cert.pub passwd
ssh-keygen -Y check-novalidate -n file -s passwd.sig < passwd`)
	h.fails("Permission denied", "signet agent --key ed25519 -- ssh -F ssh_config deploy@localhost true")
}
