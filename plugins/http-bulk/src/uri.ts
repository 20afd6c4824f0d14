import { readFileSync } from "node:fs";
import { errors, type SchemeDefinition } from "@mqb/sdk";
import { decodeText } from "@mqb/sdk/unstable";
import { parseDocument } from "yaml";

const TEXT_FIELDS = new Set(["url", "operation", "compression", "proxy"]);

/** `http-bulk:?config_file=PATH` or `http-bulk:?config=YAML`. Other parameters override top-level fields. */
export const scheme: SchemeDefinition = {
  endpoint: "http_bulk",
  ownParams: true,
  config({ body, params }) {
    if (!/^\/*$/.test(body)) throw invalid("it has a host or path; use http-bulk:?config_file=PATH&url=URL");
    const { config, config_file: file, ...fields } = Object.fromEntries(params);
    if (config !== undefined && file !== undefined) throw invalid("it has both config and config_file");
    const document = parseYaml(file === undefined ? (config ?? "{}") : readConfig(file), file ?? "config");
    if (document?.constructor !== Object) throw invalid("the configuration is not a map");
    const overrides = Object.entries(fields).map(([name, text]) => [
      name,
      TEXT_FIELDS.has(name) ? text : parseYaml(text, name),
    ]);
    return { ...((document as { http_bulk?: object }).http_bulk ?? document), ...Object.fromEntries(overrides) };
  },
};

function readConfig(file: string): string {
  try {
    return decodeText(readFileSync(file));
  } catch (cause) {
    throw errors.INVALID_CONFIG({ target: "http-bulk", reason: `cannot read ${file}` }, { cause });
  }
}

function parseYaml(text: string, name: string): unknown {
  const document = parseDocument(text);
  const [error] = document.errors;
  // The parser's message quotes the text, which may contain secrets.
  if (error) throw invalid(`${name} is not valid YAML at line ${error.linePos?.[0].line}`);
  return document.toJS();
}

function invalid(reason: string): Error {
  return errors.INVALID_URL({ target: "http-bulk", reason });
}
