package auth

import (
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
)

// ListNames runs an operation that lists roles or applications. names runs after the policy check, and returns them in
// sorted order. Errors: errs.NotFound if there are none, and that of names.
func (s *Service) ListNames(
	c *node.Call, op node.Operation, names func(*gate.Admission) ([]string, error),
) (list []string, err error) {
	err = s.node.Read(c, op, func(a *gate.Admission) (err error) {
		list, err = names(a)
		if err != nil {
			return err
		}

		c.NoteMissing() // a write that creates one of them does not wait for all nodes
		if len(list) == 0 {
			return errs.NotFound
		}
		return nil
	})
	return list, err
}

func listApplicationsOperation() node.Operation {
	return node.Operation{Name: "identity/applications/list", Need: policy.List}
}

func listAccessorsOperation() node.Operation {
	return node.Operation{Name: "auth/token/accessors", Need: policy.List | policy.Sudo}
}

// ApplicationListing is ListApplications with the result of ReadApplication for each application.
func ApplicationListing() node.Listing {
	var roles map[string][]string // application → roles; roles have no such index, so they are searched once a page
	return node.Listing{
		List: listApplicationsOperation(),
		Names: func(c *node.Call, after string, limit int) ([]string, error) {
			c.NoteMissing() // the creation of an application does not wait for all nodes
			return c.View.ApplicationNamesAfter(after, limit), nil
		},
		Describe: func(c *node.Call, name string) any {
			if roles == nil {
				roles = c.View.RolesByApplication()
			}
			return describeApplication(c, c.View.Application(name), roles[name])
		},
	}
}

// AccessorListing is ListAccessors with the result of LookupToken for each accessor, apart from its descendants.
// A token that has expired but is still stored is listed without details.
func AccessorListing(s *Service) node.Listing {
	return node.Listing{
		List: listAccessorsOperation(), LookupPath: "auth/token/lookup-accessor",
		Names: func(c *node.Call, after string, limit int) ([]string, error) {
			return c.View.AccessorsAfter(after, limit), nil
		},
		Describe: func(c *node.Call, accessor string) any {
			t, err := s.resolve(c, TokenRef{Accessor: accessor})
			if err != nil {
				return nil
			}
			return s.describe(c, t).Data()
		},
	}
}
