package wrap

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// maxLinks is the maximum number of symbolic links to follow in one path. Linux has the same limit.
const maxLinks = 40

// trustedUsers returns the IDs of the users who may own a wrap or unwrap command. These are the
// superuser and this process's user, who can both read the root key anyway. The owner of / also
// counts, because the superuser may have a different ID inside a user namespace.
func trustedUsers() []int { return withOwnerOf("/", []int{0, os.Geteuid()}) }

func withOwnerOf(path string, users []int) []int {
	if info, err := os.Stat(path); err == nil {
		return append(users, owner(info))
	}
	return users
}

// CheckCommand validates a command from the server's configuration. See ExecConfig.DataDir for dataDir.
func CheckCommand(command []string, dataDir string) error {
	trusted := trustedUsers()
	if os.Geteuid() == 0 {
		trusted = withOwnerOf(dataDir, trusted)
	}
	return checkCommand(command, trusted)
}

// checkCommand rejects a command that an untrusted user could replace.
func checkCommand(command []string, trusted []int) error {
	if len(command) == 0 || !filepath.IsAbs(command[0]) {
		return errors.New("must be a list with the absolute path of a command, followed by its arguments")
	}
	info, err := os.Stat(command[0])
	switch {
	case err != nil:
		return err
	case !info.Mode().IsRegular() || info.Mode().Perm()&0o111 == 0:
		return fmt.Errorf("%s is not an executable file (mode %04o)", command[0], info.Mode().Perm())
	}
	return checkPath(command[0], trusted)
}

// checkPath resolves an absolute path as the kernel does and checks every directory, link and file
// on the way. filepath.EvalSymlinks is not enough: it returns only the final target, so
// intermediate links would go unchecked.
func checkPath(path string, trusted []int) error {
	dir, rest := "/", strings.Split(path, "/") // rest[0] is "", so the loop checks / first
	for links := 0; len(rest) > 0; {
		entry := filepath.Join(dir, rest[0]) // dir contains no symbolic links, so Join resolves ".." correctly
		rest = rest[1:]
		info, err := os.Lstat(entry)
		if err != nil {
			return err
		}
		if err := checkEntry(entry, info, trusted); err != nil {
			return err
		}
		if info.Mode()&os.ModeSymlink == 0 {
			dir = entry
			continue
		}
		if links++; links > maxLinks {
			return fmt.Errorf("%s has too many symbolic links", path)
		}
		target, err := os.Readlink(entry)
		if err != nil {
			return err
		}
		if filepath.IsAbs(target) {
			dir = "/"
		}
		rest = append(strings.Split(target, "/"), rest...)
	}
	return nil
}

func checkEntry(path string, info os.FileInfo, trusted []int) error {
	perm := info.Mode().Perm()
	// A sticky directory such as /tmp may safely be writable by everyone: the sticky bit stops
	// users from replacing each other's files.
	plainDir := info.IsDir() && info.Mode()&os.ModeSticky == 0
	switch {
	case !slices.Contains(trusted, owner(info)):
		return fmt.Errorf("%s belongs to user %d, who could replace the command and get your secrets; it must belong to root or to the server's user", path, owner(info))
	case info.Mode().IsRegular() && perm&0o022 != 0:
		return fmt.Errorf("%s can be written by others (mode %04o), who could change the command to steal your secrets; run chmod go-w on it", path, perm)
	case plainDir && perm&0o002 != 0:
		return fmt.Errorf("any user can replace the command in %s (mode %04o) to steal your secrets; run chmod go-w on it", path, perm)
	case plainDir && perm&0o020 != 0:
		return fmt.Errorf("the group of %s (mode %04o) can replace the command to steal your secrets; run chmod g-w on it, or move the command", path, perm)
	}
	return nil
}
