package authstate

import (
	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/internal/msgpack"
)

// mergeExternal restores external methods without reopening access. Their roles need no secret of Signet's,
// so whom they admit is a credential: the cluster's rules and settings stay, and a deleted role comes
// back closed. Only the settings of the tokens revert.
func (m *merger) mergeExternal() {
	for _, o := range m.backup.ExternalConfigTree.Values(nil) {
		mount := m.Mounts.Live(o.Mount)
		if mount == nil {
			continue
		}
		config, own := *o, m.ExternalConfig(mount)
		if own == nil {
			config.Index = m.Index
			m.externalConfigs.Insert([]byte(o.Mount), &config)
			m.report.Settings.Restored.Add(mount.Path + "config")
		} else if config.Index = own.Index; !msgpack.Equal(&config, own) {
			m.report.Settings.Withheld.Add(mount.Path + "config")
		}
	}
	for _, o := range m.backup.ExternalRoleTree.Values(nil) {
		m.mergeExternalRole(o)
	}
}

func (m *merger) mergeExternalRole(o *ExternalRole) {
	r, own, label := *o, m.ExternalRole(o.Name), m.backup.Mounts.RoleLabel(o.Name)
	switch {
	case mountOfRole(m.Txn, r.Name) == nil:
		m.report.LoginRoles.Withheld.Add(label)
		return
	case own == nil:
		r.Closed = true
		m.report.LoginRoles.Restored.Add(label)
	default:
		r.Index, r.Closed, r.JWT, r.Kubernetes, r.Cert = own.Index, own.Closed, own.JWT, own.Kubernetes, own.Cert
		if m.blocked(own.Application) {
			r.Application = own.Application
		}
		asBackup := r
		asBackup.Index = o.Index
		alike := msgpack.Equal(&r, own)
		if m.report.LoginRoles.AddShared(label, !alike, !msgpack.Equal(&asBackup, o)); alike {
			return
		}
	}
	r.Index = m.Index
	m.externalRoles.Insert([]byte(r.Name), &r)
}

// closeExternalRoles closes every role for a disaster-recovery restore. The backup cannot know which
// were narrowed or deleted after it.
func (tx *Txn) closeExternalRoles(report *clusterstate.DisasterReport) {
	for _, old := range tx.ExternalRoleTree.Values(nil) {
		r := *old
		r.Closed = true
		tx.externalRoles.Insert([]byte(r.Name), &r)
		report.LoginRoles++
	}
}
