# shellcheck shell=bash disable=SC2154 # the guide sets $token
# These checks run after the steps of "Encrypt a database column". The tenant acme has two pages of rows.

sql() { psql -qAt -v ON_ERROR_STOP=1 -c "$1"; }
emails() { SIGNET_TOKEN=$token ./emails acme "$@"; }
checksum() { sql 'SELECT * FROM customers ORDER BY id' | cksum; }

# expect WHAT GOT WANT
expect() { [[ $2 == "$3" ]] || { echo "$1: got '$2', want '$3'" && exit 1; }; }

# The application is a session that can leave an update uncommitted. A job then reads the row's old value, and blocks
# when it tries to write that row.
coproc application { exec psql -qAt -v ON_ERROR_STOP=1; }
in_application() {
	echo "$1; SELECT 'done';" >&"${application[1]}"
	read -r <&"${application[0]}"
}

blocked="FROM pg_stat_activity WHERE wait_event_type = 'Lock'"
run_until_blocked() {
	SIGNET_TOKEN=$token ./emails acme "$1" 2>job.log &
	job=$!
	until [[ $(sql "SELECT count(*) $blocked") == 1 ]]; do
		kill -0 "$job" || { cat job.log && exit 1; }
		sleep 0.1
	done
}

# A rewrap is killed on its second page, resumes there, and keeps a concurrent update. The second database supplies
# that update's ciphertext. Rotating the index key must not affect lookups.
signet key rotate email-acme
signet key rotate index-acme
PGDATABASE=restored emails set 1200 new@example.com
changed=$(PGDATABASE=restored sql "SELECT format('%L, %L', email_encrypted, email_hmac) FROM customers WHERE id = 1200")
in_application "BEGIN; UPDATE customers SET (email_encrypted, email_hmac) = ($changed) WHERE id = 1200"

run_until_blocked rewrap
kill -KILL "$job"
sql "SELECT pg_terminate_backend(pid, 60000) $blocked"
expect 'rewrapped rows' "$(sql "SELECT count(*) FROM customers WHERE email_encrypted LIKE 'vault:v3:%'")" 1000

run_until_blocked rewrap
in_application COMMIT
wait "$job"
expect 'the resumed job' "$(cat job.log)" 'acme: processed 500 rows'

signet key config email-acme --min-decryption-version 3
emails decrypt | diff - <(sed 's/user1200@/new@/' before.txt)
expect 'lookup of the updated row' "$(emails find new@example.com)" 'found row 1200'
expect 'lookup of a rewrapped row' "$(emails find user1300@example.com)" 'found row 1300'

# The first encryption keeps a concurrent update too. An empty string stays empty, and a NULL stays NULL.
sql "INSERT INTO customers VALUES (2001, 'acme', 'old'), (2002, 'acme', ''), (2003, 'acme', NULL)"
in_application "BEGIN; UPDATE customers SET email = 'zoë' WHERE id = 2001"
run_until_blocked encrypt
in_application COMMIT
wait "$job"
emails encrypt
expect 'the new rows' "$(emails decrypt | tail -n 2)" $'2001 zoë\n2002 '

# A ciphertext that was copied to another row fails, and the error names that row.
sql 'UPDATE customers SET email_encrypted = (SELECT email_encrypted FROM customers WHERE id = 8) WHERE id = 9'
refused emails decrypt >failure.log 2>&1
expect 'the error' "$(cut -d: -f1,2 failure.log)" 'row 9: invalid ciphertext'

# The old dump needs a disabled version, so the job changes no row.
sql 'DROP TABLE customers'
psql -q <old-dump.sql
restored=$(checksum)
refused emails rewrap
expect 'the restored table' "$(checksum)" "$restored"
