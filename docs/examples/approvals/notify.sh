#!/usr/bin/env bash
# Reads audit records from stdin, and posts each new request for approval to a chat webhook in Slack's format.
# Set CONSOLE_URL to the address of Signet's console, and WEBHOOK_URL to the webhook.
set -euo pipefail
: "${CONSOLE_URL:?}" "${WEBHOOK_URL:?}"

# The requester chooses the reason, so it goes into a plain_text block, where it can't mention people or hide a link.
jq --unbuffered --raw-input --compact-output '
	fromjson? | objects
	| select(.operation == "transit/approvals/request" and .type == "outcome" and .outcome == "ok")
	| (.path | sub("/keys/[^/]+/approvals$"; "")) as $mount
	| (@uri "#/approvals?id=\(.fields["approval.id"])&key=\(.key)&mount=\($mount)") as $page
	| "\(.fields["approval.requester"]) asks for approval for the key \(.key): \(.fields["approval.reason"])" as $summary
	| {text: "A request needs approval", blocks: [
		{type: "section", text: {type: "plain_text", text: $summary}},
		{type: "section", text: {type: "mrkdwn", text: "<\(env.CONSOLE_URL)\($page)|Review the request>"}}
	]}' |
	while IFS= read -r message; do
		# The webhook's URL is a secret, so keep it out of the process list.
		curl --config - -fsS --retry 5 --max-time 30 -H 'Content-Type: application/json' --data-raw "$message" \
			<<<"url = $WEBHOOK_URL" || echo 'could not post a request for approval' >&2
	done
