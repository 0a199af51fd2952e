# The checks of scripts/lint that apply only to new files. Source this file; do not run it.
# shellcheck shell=bash disable=SC2154 # scripts/lint sets $root and $dir

# A file is new if it was added after this commit, which is release 0.6.0. Renaming a file doesn't make it new.
baseline=8e3577fb

need_history() {
	git cat-file -e "$baseline^{commit}" 2>/dev/null ||
		fail "can't tell which files are new, because commit $baseline isn't in this checkout's history" \
			'use a full clone, or run: git fetch --unshallow'
}

# find_moved_files lists the baseline's files that have been moved, under their present names. It follows each commit's
# renames, because a comparison with the baseline alone misses a file that has also changed a lot since.
find_moved_files() {
	git -c core.quotePath=false log --reverse --topo-order --format= --name-status --find-renames -l0 --diff-filter=R "$baseline.." |
		awk -F '\t' 'NR == FNR { old[$0] = 1; next } $2 in old { old[$3] = 1; print $3 }' \
			<(git -c core.quotePath=false ls-tree -r --name-only "$baseline") - >"$dir/moved"
}

# new_files PATHSPEC... lists the new files, including those that aren't committed yet. Call it in the checkout's root.
new_files() {
	# The diff covers the whole repository, because a file may have been moved here from another directory.
	# Without -l0, git stops looking for renames when there are many.
	git -c core.quotePath=false diff --name-only --find-renames -l0 --diff-filter=A "$baseline" -- |
		grep -vxFf "$dir/moved" |
		{ grep -xFf <(git -c core.quotePath=false ls-files -- "$@") || true; }
	git -c core.quotePath=false ls-files --others --exclude-standard -- "$@"
}

new_javascript() { new_files '*.js' '*.mjs' '*.cjs' ':!*/vendor/*' ':!*/node_modules/*' "$@"; }

# configure_go_linters writes $dir/golangci.yml, in which the stricter linters apply only to the new files.
configure_go_linters() {
	local config pattern
	new_files '*.go' >"$dir/new-go-files"
	pattern=$(sed 's|[^[:alnum:]_/-]|.|g' "$dir/new-go-files" | paste -s -d '|' -)
	config=$(<"$root/scripts/support/lint/golangci.yml")
	say "${config/@NEW_FILES@/^($pattern)$}" >"$dir/golangci.yml"
}

# new_ignored_go_files TAGS PACKAGES... lists the new files of those packages that their build constraints leave out.
new_ignored_go_files() {
	local file
	go list -tags "$1" -f '{{range .IgnoredGoFiles}}{{$.Dir}}/{{println .}}{{end}}' "${@:2}" |
		while IFS= read -r file; do
			if grep -qxF -- "${file#"$root"/}" "$dir/new-go-files"; then say "$file"; fi
		done
}

# typecheck_new_javascript runs tsc on the new JavaScript files, apart from tests.
typecheck_new_javascript() {
	local file files=() modules=$dir/npm/node_modules
	while IFS= read -r file; do files+=("$file"); done < <(new_javascript ':!*/testdata/*' ':!*.test.*' ':!test/*')
	((${#files[@]})) || return 0

	"$modules/.bin/tsc" --allowJs --checkJs --strict --noEmit --skipLibCheck --pretty false --target es2022 \
		--module preserve --typeRoots "$modules/@types" --types node "${files[@]}" >"$dir/tsc.log" 2>&1 && return 0

	# tsc also checks the older files that the new ones import. Errors in those files don't count.
	say "${files[@]}" | awk -F '(' '
		NR == FNR { is_new[$0] = 1; next }
		/^[^ ]/ { in_older_file = /\([0-9]+,[0-9]+\): error/ && !($1 in is_new) }
		!in_older_file { print; failed = 1 }
		END { exit failed }
	' - "$dir/tsc.log"
}
