import { defineErrors, errorRow } from "@mqb/core/plugin";

/** The errors thrown by this package. Errors in a document are reported as problems instead. */
export const configErrors = defineErrors("MQB_CONFIG", {
  CANNOT_READ: errorRow<{ path: string; reason: string }>({
    kind: "config",
    message: (p) => `cannot read the configuration ${p.path}: ${p.reason}`,
  }),
  URI_EMPTY: errorRow<Record<string, never>>({
    kind: "config",
    message: () => "an endpoint URI is empty",
    hint: "write e.g. file:orders.jsonl, or - for standard input and output",
  }),
  URI_NO_SCHEME: errorRow<{ uri: string; near?: string }>({
    kind: "config",
    message: (p) => `"${p.uri}" is not an endpoint URI: it has no scheme`,
    hint: (p) => `for a file write file:${p.near ?? p.uri}`,
  }),
  URI_PASSWORD: errorRow<{ uri: string }>({
    kind: "config",
    message: (p) => `the password in "${p.uri}" contains an unencoded /, ? or #`,
    hint: "percent-encode it (/ is %2F, ? is %3F, # is %23, @ is %40), or use the password field if the endpoint has one",
  }),
  URI_VARIABLE: errorRow<{ name: string; uri: string }>({
    kind: "config",
    message: (p) => `the variable ${p.name} in "${p.uri}" is not set`,
    hint({ name }) {
      const remedy = "set it, or write %24 for a literal $";
      if (name === "now" || name === "uuid") return `write \${gen:${name}}`;
      if (name === "table") return `for the table of each row write \${metadata:table}; otherwise ${remedy}`;
      if (name === "payload")
        return `to store the whole payload in a column, end the target with '|edit?wrap=COLUMN'; for one field write \${payload:FIELD}`;
      return /^[a-z]\w*$/.test(name)
        ? `for the field of each message write \${payload:${name}}; otherwise ${remedy}`
        : remedy;
    },
  }),
  MISSPELLED_TOKEN: errorRow<{ text: string; token: string }>({
    kind: "config",
    message: (p) => `${p.text} is not a token, so it would be used literally`,
    hint: (p) => `write ${p.token}`,
  }),
  URI_TEMPLATE: errorRow<{ token: string; escaped: string }>({
    kind: "config",
    message: (p) => `${p.token} is a message template, and in a URI \${…} refers to an environment variable`,
    hint: (p) => `write ${p.escaped}`,
  }),
  /** `known`: an mqb package provides the scheme. `installed`: the installed version of that package lacks it. */
  URI_SCHEME: errorRow<{ scheme: string; hint: string; known: boolean; installed: boolean }>({
    kind: "config",
    message(p) {
      if (p.installed) return `"${p.scheme}:" is not available`;
      return p.known ? `the plugin for "${p.scheme}:" is not installed` : `unknown scheme "${p.scheme}:"`;
    },
    hint: (p) => p.hint,
  }),
  URI_BODY: errorRow<{ scheme: string }>({
    kind: "config",
    message: (p) => `"${p.scheme}:" takes its fields as parameters only`,
    hint: (p) => `write ${p.scheme}:?field=value`,
  }),
  URI_PARAM: errorRow<{ name: string; owner: string; hint: string }>({
    kind: "config",
    message: (p) => `unrecognised query param "${p.name}" of "${p.owner}"`,
    hint: (p) => p.hint,
  }),
  URI_PLACEHOLDER: errorRow<{ text: string; name: string; hint: string }>({
    kind: "config",
    message: (p) => `${p.text} in "${p.name}" is not a template, so it would be used literally`,
    hint: (p) => p.hint,
  }),
  URI_DELIMITER: errorRow<{ owner: string; separator: string }>({
    kind: "config",
    message: (p) => `"delimiter" of "${p.owner}" separates records, not the fields of a CSV record`,
    hint: (p) => `write csv.separator=${p.separator} instead; to end records with it, set csv.separator as well`,
  }),
  URI_REPEATED: errorRow<{ name: string; owner: string }>({
    kind: "config",
    message: (p) => `the query param "${p.name}" of "${p.owner}" is given twice`,
    hint: 'give it once; a list is one JSON literal, e.g. columns=["a","b"]',
  }),
  URI_JSON: errorRow<{ name: string; owner: string; kind: string; hint: string }>({
    kind: "config",
    message: (p) => `the query param "${p.name}" of "${p.owner}" expects a JSON literal (${p.kind})`,
    hint: (p) => p.hint,
  }),
  URI_KEY: errorRow<{ name: string; owner: string; key: string }>({
    kind: "config",
    message: (p) => `the query param "${p.name}" of "${p.owner}" has the key "${p.key}", which is not allowed`,
  }),
  URI_CHOICE: errorRow<{ name: string; owner: string; value: string; hint: string }>({
    kind: "config",
    message: (p) => `the query param "${p.name}" of "${p.owner}" cannot be "${p.value}"`,
    hint: (p) => p.hint,
  }),
  URI_DEPTH: errorRow<{ max: number }>({
    kind: "config",
    message: (p) => `endpoint URIs are nested more than ${p.max} deep`,
  }),
  URI_MIDDLEWARE: errorRow<{ name: string; hint: string; known: boolean; installed: boolean }>({
    kind: "config",
    message(p) {
      if (p.installed) return `the step "${p.name}" is not available`;
      return p.known ? `the step "${p.name}" is not installed` : `unknown step "${p.name}"`;
    },
    hint: (p) => p.hint,
  }),
  URI_MIDDLEWARE_EMPTY: errorRow<{ uri: string }>({
    kind: "config",
    message: (p) => `a | in "${p.uri}" is not followed by a middleware`,
    hint: "write %7C for a literal |",
  }),
  URI_MIDDLEWARE_VALUE: errorRow<{ name: string }>({
    kind: "config",
    message: (p) => `the step "${p.name}" takes a value`,
    hint: (p) => `write |${p.name}?value`,
  }),
  SHORT_FORM: errorRow<{ message: string }>({ kind: "config", message: (p) => p.message }),
  INLINE_HANDLER: errorRow<{ route: string }>({
    kind: "config",
    message: (p) => `the handler of route ${p.route} is a function, which cannot be written as YAML or JSON`,
    hint: "move it to a module, and set handler to the path of that module",
  }),
  STEP_ORDER: errorRow<{ name: string; reason: string }>({
    kind: "config",
    message: (p) => `the step "${p.name}" cannot run here: ${p.reason}`,
  }),
  OMITTED_FIELDS: errorRow<Record<string, never>>({
    kind: "config",
    message: () => "the target's list of columns omits all other fields, which are then deleted from the source",
    hint: "use --fields or the step edit with keep instead, which checks that no field is lost",
  }),
  RESUME_UNSUPPORTED: errorRow<{ source: string }>({
    kind: "config",
    message: (p) => `source \`${p.source}\` does not support resumable copy`,
    hint: "omit --resume",
  }),
  NO_RESUME_UNSUPPORTED: errorRow<{ field: string }>({
    kind: "config",
    message: (p) => `--no-resume is not supported for a source with \`${p.field}\``,
    hint: (p) => `remove \`${p.field}\` from the URI`,
  }),
});
