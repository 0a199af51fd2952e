# Issues tokens and writes every library's verdicts to $dir. scripts/interop runs this with
# SIGNET_ADDR and SIGNET_TOKEN pointing to a development node.
# shellcheck shell=bash disable=SC2154 # scripts/interop exports dir, with and python
set -euo pipefail

echo 'Issuing tokens' >&2
"$dir/interop" issue >"$dir/samples"

echo 'Verifying them' >&2
"$dir/interop" verify <"$dir/samples" >"$dir/go.verdicts"
unset SIGNET_ADDR SIGNET_TOKEN # the other verifiers need neither
node "$dir/js/verify.mjs" <"$dir/samples" >"$dir/js.verdicts"
"$python" "$with/py/verify.py" <"$dir/samples" >"$dir/py.verdicts"
"$with/c/verify" <"$dir/samples" >"$dir/c.verdicts"
