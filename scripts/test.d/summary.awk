# Condenses the output of go test -v: drops the output of passing tests, then lists skipped tests
# and counts. The messages of failed tests are also appended to the file $FAILURES.
#
# Exits with 1 if no package passed, if one failed, or if $NO_SKIPS is set and a test was skipped.
# A skip whose reason names a SIGNET_ variable is allowed, because such a test is opt-in.

function flush(    name) {
	for (name in output) printf "%s", output[name] # interrupted by a panic or a timeout
	split("", output); split("", messages); split("", reason)
	test = ""
}
function failure(text) { printf "%s", text >>ENVIRON["FAILURES"] }

/^=== (RUN|CONT|NAME|PAUSE) / { test = $3; next }
/^ *--- (PASS|FAIL|SKIP): / {
	if ($2 == "PASS:" && $3 !~ /\//) passed++
	if ($2 == "FAIL:") {
		printf "%s\n%s", $0, output[$3]
		failure($0 "\n" messages[$3])
	}
	if ($2 == "SKIP:") {
		skips = skips "skipped: " $3 ": " reason[$3] "\n"
		skipped++
		if (reason[$3] !~ /SIGNET_/) unexpected++
	}
	delete output[$3]
	test = ""
	next
}
/^(PASS|FAIL)$/ || /^\? +\t/ { next }
/^ok +\t/ { split("", output); flush(); print; packages++; fflush(); next }
/^FAIL\t/ { flush(); print; failure($0 "\n"); packages++; failed++; fflush(); next }
/^(panic|fatal error): / { failure($0 "\n") }
test == "" { print; next }
{ output[test] = output[test] $0 "\n" }
/^ +[^ ]+\.go:[0-9]+: / {
	messages[test] = messages[test] substr($0, 1, 400) "\n"
	sub(/^ +[^ ]+ /, "")
	reason[test] = $0
}

END {
	flush()
	printf "\n%stests passed: %d, skipped: %d, packages: %d\n", skips, passed, skipped, packages
	if (ENVIRON["NO_SKIPS"] != "" && unexpected) {
		failure("--no-skips: " unexpected " skipped for lack of a tool or a privilege\n")
		exit 1
	}
	exit (failed || !packages)
}
