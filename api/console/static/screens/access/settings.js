// The settings of a role or a rate limit.
import { Command, Loaded } from "../../parts/actions.js";
import { useLoad } from "../../parts/api.js";
import { html } from "../../parts/html.js";
import * as kinds from "../../parts/kinds.js";
import { labelOf } from "../../parts/settings.js";
import { Text } from "../../parts/text.js";
import { duration } from "../../parts/time.js";
import { Facts, link, links } from "./shared.js";

// Where a setting's name would not do as its label.
const labels = new Map([...kinds.role.fields.map(({ name, label }) => [name, label]), ...Object.entries({
  role_type: "Role type", user_claim: "User claim", groups_claim: "Groups claim", bound_audiences: "Bound audiences",
  bound_subject: "Bound subject", bound_claims: "Bound claims", bound_claims_type: "Bound claims type",
  claim_mappings: "Claim mappings",
  allowed_redirect_uris: "Redirect URIs", oidc_scopes: "Scopes", max_age: "Max age",
  user_claim_json_pointer: "User claim is a JSON pointer",
  bound_service_account_names: "Bound service accounts", bound_service_account_namespaces: "Bound namespaces",
  alias_name_source: "Alias name source",
  allowed_dns_sans: "Allowed DNS names", allowed_uri_sans: "Allowed URIs", allowed_email_sans: "Allowed email addresses",
  allowed_policies_glob: "Allowed policies, by pattern", disallowed_policies_glob: "Disallowed policies, by pattern",
  orphan: "Tokens have no parent",
})]);

// Settings that are unset, and Vault's old synonyms, are left out.
function shown(name, value) {
  if (/^(policies|period|(explicit_max_|max_)?ttl|num_uses|bound_cidrs|name|type|inheritable|local_secret_ids|ocsp_.*|verbose_oidc_logging)$/.test(name) || value?.length === 0) return;
  if (name === "closed") return "A restore brought this role back. Nobody can log in with it until it is written again.";
  if (name === "certificate") return html`<code><${Text} value=${value} lines fold=${92} /></code>`;
  if (name === "application") return link(value, { application: value });
  if (/policies$/.test(name)) return value && links(value, "policies");
  if (/ttl|period|interval|leeway|max_age/.test(name) && typeof value === "number") {
    return value > 0 ? duration(value) : value < 0 && "none";
  }
  if (value && typeof value === "object" && !Array.isArray(value)) {
    return Object.keys(value).length > 0 && Object.entries(value).map(([claim, wanted]) => html`
      <div>
        <${Text} value=${name === "claim_mappings" ? `${claim} → ${wanted}`
          : `${claim} = ${[wanted].flat().map((v) => JSON.stringify(v)).join(" or ")}`} />
      </div>`);
  }
  if (name === "token_type" && value === "default" || name === "token_no_default_policy" && !value) return;
  return typeof value === "boolean" ? (value ? "Yes" : "No") : value && [value].flat().join(", ");
}

const admits = ([name]) => /^(bound_|allowed_(?!redirect)|required_|audience$|certificate$|closed$)/.test(name);

/** `load` reads an object, and `read` gives the command for it. The rules that say whom a role admits come first. children(data, reload) may add actions. */
export function Settings({ load, read, children }) {
  const from = useLoad(load, []);
  return html`
    <${Loaded} from=${from}>${(data) => html`
      <div class="pad stack access-settings">
        <${Facts} rows=${Object.entries(data).sort((a, b) => admits(b) - admits(a))
          .map(([name, value]) => [labels.get(name) ?? labelOf(name), shown(name, value) || ""])} />
        ${children?.(data, from.reload)}
        <${Command} text=${read(data)} />
      </div>`}
    <//>`;
}
