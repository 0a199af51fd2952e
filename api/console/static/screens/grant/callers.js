// The kinds of caller that Grant access knows, and the role that each one gets.
import { joined, named, phrase } from "../../parts/phrase.js";
import { serverAddress } from "../../parts/route.js";

export const platforms = {
  github: {
    label: "GitHub Actions", url: "https://token.actions.githubusercontent.com", project: "repository",
    findID: "To find it, run gh api repos/OWNER/NAME --jq .id",
    user_claim: "repository", claim_mappings: { repository: "repository", ref: "ref", run_id: "run" },
    claims: ({ project, refType, ref }) =>
      ({ repository_id: project, ref: `refs/${refType === "tag" ? "tags" : "heads"}/${ref}` }),
  },
  gitlab: {
    label: "GitLab CI", url: "https://gitlab.com", project: "project",
    findID: "It is under Settings > General in the project.",
    user_claim: "project_path", claim_mappings: { project_path: "project", ref: "ref", pipeline_id: "pipeline" },
    claims: ({ project, refType, ref }) => ({ project_id: project, ref_type: refType, ref, ref_protected: "true" }),
  },
};

const shown = (value) => named(value || "…");

const linesOf = (text) => text.split("\n").map((line) => line.trim()).filter(Boolean);

/** The addresses to which the provider sends people back, for the CLI and for this console. */
export const redirectURIs = (mount) =>
  ["http://localhost:8250/oidc/callback", `${serverAddress()}/ui/vault/auth/${mount}/oidc/callback`];

/** Each has the `type` of its auth method, and functions of the form: its role, a phrase, and what is wrong, if anything. */
export const callers = {
  ci: {
    label: "CI job", about: "GitHub or GitLab", type: "jwt",
    role(form) {
      const { user_claim, claim_mappings, claims } = platforms[form.platform];
      return {
        role_type: "jwt", user_claim, bound_audiences: [form.audience],
        ...form.ref.includes("*") && { bound_claims_type: "glob" },
        bound_claims: claims(form), claim_mappings, token_type: "batch",
      };
    },
    who: ({ platform, project, refType, ref }) => {
      const kind = platform === "gitlab" ? `protected ${refType}` : refType;
      const which = ref.includes("*") ? `any ${kind} matching` : `the ${kind}`;
      return phrase`Jobs in ${platforms[platform].project} ${shown(project)} that run for ${which} ${shown(ref)}`;
    },
    fault({ platform, project, ref }) {
      if (!/^\d+$/.test(project)) {
        return `enter the ${platforms[platform].project}'s numeric ID, because a name can pass to another owner`;
      }
      if (!ref || /^refs\/|[\s,"'?[]/.test(ref)) return "enter one branch or tag without refs/, such as main or v*";
    },
  },
  pod: {
    label: "Pod", about: "In Kubernetes", type: "kubernetes",
    role: ({ namespace, account, audience }) =>
      ({ bound_service_account_namespaces: [namespace], bound_service_account_names: [account], audience }),
    who: ({ namespace, account }) => phrase`Pods that run as ${shown(account)} in the namespace ${shown(namespace)}`,
    fault: ({ namespace, account }) => ![namespace, account].every((name) => /^[a-z\d.*-]+$/.test(name)) &&
      "enter one namespace and one service account, in lowercase",
  },
  service: {
    label: "Service", about: "With an AppRole", type: "approle",
    role: ({ application }) => application ? { application } : {},
    who: ({ name }) => phrase`Services that log in with the new role ${shown(name)}`,
  },
  people: {
    label: "People", about: "With single sign-on", type: "oidc",
    role: ({ claim, values, userClaim, scopes, mount }) => ({
      role_type: "oidc",
      user_claim: userClaim,
      oidc_scopes: scopes.match(/[^\s,]+/g) ?? [],
      // At many providers, people can enter an address that isn't theirs.
      bound_claims: { [claim]: linesOf(values), ...claim === "email" && { email_verified: true } },
      allowed_redirect_uris: redirectURIs(mount),
    }),
    who({ claim, values }) {
      const [first, ...others] = linesOf(values);
      const alternatives = joined([shown(first), ...others.flatMap((value) => [" or ", named(value)])]);
      return phrase`People whose ${shown(claim)} claim has ${alternatives}`;
    },
    fault({ allow, claim, values, userClaim }) {
      if (!claim || !userClaim) return "enter the names of both claims";
      if (!values) return `enter at least one ${allow}`;
      if (claim === "email" && !linesOf(values).every((value) => /^[^\s,;<>*]+@[^\s,;<>*]+$/.test(value))) {
        return "enter one complete email address on each line";
      }
    },
  },
};
