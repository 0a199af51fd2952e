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

# new_files PATHSPEC... lists the new files below the working directory, including those that aren't committed yet.
new_files() {
	# The diff covers the whole repository, because a file may have been moved here from another directory.
	# Without -l0, git stops looking for renames when there are many.
	git -c core.quotePath=false diff --name-only --find-renames -l0 --diff-filter=A "$baseline" -- |
		grep -vxFf "$dir/moved" |
		sed -n "s|^$(git rev-parse --show-prefix)||p" |
		{ grep -xFf <(git -c core.quotePath=false ls-files -- "$@") || true; }
	git -c core.quotePath=false ls-files --others --exclude-standard -- "$@"
}

new_javascript() { new_files '*.js' '*.mjs' '*.cjs' ':!*/vendor/*' ':!*/node_modules/*' "$@"; }

# new_go_files 'FIELD...' TAGS PACKAGES... lists the new files in those fields of go list's output.
new_go_files() {
	local field file template=''
	for field in $1; do template+="{{range .$field}}{{\$.Dir}}/{{println .}}{{end}}"; done
	go list -tags "$2" -f "$template" "${@:3}" >"$dir/listed" || return 1

	new_files '*.go' | while IFS= read -r file; do
		if grep -qxF -- "$PWD/$file" "$dir/listed"; then say "$file"; fi
	done
}

# lint_new_go TAGS PACKAGES... runs golangci-lint on the new files of those packages.
lint_new_go() {
	local file code=0 packages=() lint=(golangci-lint run --config "$root/scripts/support/lint/golangci.yml" --show-stats=false)
	new_go_files 'GoFiles CgoFiles TestGoFiles XTestGoFiles' "$@" >"$dir/built" || return 1
	new_go_files IgnoredGoFiles "$@" >"$dir/ignored" || return 1

	# golangci-lint checks whole packages. A patch that adds the new files limits its report to them.
	while IFS= read -r file; do
		packages+=("./$(dirname -- "$file")")
		git diff --no-index --no-color --no-ext-diff --dst-prefix=b/ /dev/null "$file" || true
	done <"$dir/built" >"$dir/new.patch"
	if ((${#packages[@]})); then
		"${lint[@]}" --build-tags "$1" --new-from-patch "$dir/new.patch" "${packages[@]}" || code=1
	fi

	# A file for another platform or build tag has no types in this build, so it gets the linters that need none.
	while IFS= read -r file; do
		"${lint[@]}" --enable-only ineffassign,lll,misspell "$file" || code=1
	done <"$dir/ignored"
	return "$code"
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
