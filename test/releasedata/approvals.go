package main

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/state/feature"
)

// approvals stores an approval rule, an approved request that is partly used, and a pending request. From feature
// level 12, it also moves a second key to the device with an approval.
func (d *server) approvals() (err error) {
	level12, err := d.hasLevel(feature.ApprovalBinding)
	const key = "transit/keys/approved"
	root, a := d.m.RootToken, &approvals{}
	post := func(token, path string, body object) (r *reply) {
		if err == nil {
			d.api.Token = token
			r, err = d.must(http.MethodPost, path, body)
			d.api.Token = root
		}
		return cmp.Or(r, &reply{})
	}
	config, jwtFor := newProvider()
	login := func(name string) string {
		return post(root, "auth/people/login", object{"role": "staff", "jwt": jwtFor(name)}).body.Auth.ClientToken
	}
	ask := func(key, field string, value any) string {
		var request wire.Approval
		r := post(a.Job, key+"/approvals", object{"reason": "a release", field: value})
		err = cmp.Or(err, json.Unmarshal(r.body.Data, &request))
		return request.ID
	}
	post(root, "sys/policies/acl/staff", object{"policy": `path "transit/*" { capabilities = ["update"] }`})
	post(root, "sys/auth/people", object{"type": "jwt"})
	post(root, "auth/people/config", config)
	post(root, "auth/people/role/staff", object{
		"role_type": "jwt", "user_claim": "sub", "bound_audiences": "signet", "bound_claims": object{"ref": "main"},
		"claim_mappings": object{"ref": "ref"}, "token_policies": "staff", "token_ttl": "24h",
	})
	post(root, key, object{"type": "ed25519"})
	rule := object{"auth_mount": "people", "role": "staff", "approvers": "ann,bob", "required": 1, "ttl": "24h"}
	if level12 {
		maps.Copy(rule, object{"same_token": true, "requester_mount": "people", "requester_role": "staff"})
	}
	post(root, key+"/approval-rule", rule)

	a.Approver = login("ann")
	a.Job = login("job")

	if level12 { // from this level on, signing a listed digest completes its request
		completed := ask(key, "digests", fmt.Sprintf("%x", sha256.Sum256([]byte("completed"))))
		post(a.Approver, key+"/approvals/"+completed+"/approve", object{})
		post(a.Job, "transit/sign/approved", object{"input": b64("completed")})
	}

	if level12 {
		const moved = "transit/keys/hsm-approved"
		post(root, moved, object{"type": "ecdsa-p256"})
		post(root, moved+"/approval-rule", rule)

		var preview struct {
			Adoption wire.DeviceAdoption `json:"adoption"`
		}
		dryRun := inDevice("signet-approved")
		dryRun["dry_run"] = true
		r := post(root, moved+"/import_version", dryRun)
		err = cmp.Or(err, json.Unmarshal(r.body.Data, &preview))

		a.Adoption = ask(moved, "next_kid", preview.Adoption.KID)
		post(a.Approver, moved+"/approvals/"+a.Adoption+"/approve", object{})
		post(root, moved+"/import_version", inDevice("signet-approved"))
		d.readLater(moved, moved+"/approval-rule")
	}

	a.Approved = ask(key, "signatures", 2)
	a.Pending = ask(key, "digests", fmt.Sprintf("%x", sha256.Sum256([]byte("listed"))))
	post(a.Approver, key+"/approvals/"+a.Approved+"/approve", object{"comment": "checked"})
	post(a.Job, "transit/sign/approved", object{"input": b64("first")})
	d.m.Approvals = a
	d.readLater(key + "/approval-rule") // but not the requests, whose state depends on the time
	return err
}
