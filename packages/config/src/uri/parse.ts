import type { EndpointUri } from "@mqb/core/plugin";
import { type Insertion, interpolate } from "../document/interpolate.ts";
import { type Environment, variableInsertion } from "../document/substitute.ts";
import { configErrors } from "../errors.ts";
import { isAmbiguous } from "../redact/user-info.ts";
import { decode, isSqlParam, isUnencodedSql } from "./encoding.ts";
import { maskUri, withoutSecretsOf } from "./secrets.ts";

/** One `|name?…` of a URI. */
export interface UriMiddleware {
  /** Hyphens are normalized to underscores. */
  readonly name: string;
  /** Everything after the `?`, decoded; absent without a `?`. */
  readonly query?: string;
  readonly params: EndpointUri["params"];
}

/** A parsed endpoint URI, before a plugin interprets it. */
export interface ParsedUri extends EndpointUri {
  /** In URI order. */
  readonly middlewares: readonly UriMiddleware[];
  /** The original URI with secrets masked, for messages. */
  readonly shown: string;
  /** The URI with variables substituted. May contain secrets. */
  readonly text: string;
}

const SCHEME = /^([a-z][a-z0-9+._-]*):/i;
/** What JDBC and SQLAlchemy add to the scheme of a database. */
const DRIVER = /^(?:jdbc:)?(postgres(?:ql)?|mysql|mariadb|sqlite)(?:\+\w+)?:/i;
const SQLITE_FILE = /^[^?]*\.(?:db|sqlite3?)(?:$|\?(?!(?:.*&)?format=))/;
/** A bar, except one inside a template, as in `${payload:address | json}`. */
const STEP_SEPARATOR = /\|(?!\s*(?:json|base64|raw)\s*\})(?<!\$\{\w+:[^{}|]{0,200}\|)/;
const DRIVE = /^[a-z]:\//i;
/** The path of a bare or local URI, up to its parameters. */
const LOCAL_PATH = /^(?:(?:file|sqlite|sled|spool):|(?![a-z][a-z0-9+._-]+:))[^?]*/i;
const PIPE = /^-(?=$|\?)/;
/** Looks like a path: a dot or a slash before the parameters. A bare word is more likely a forgotten scheme. */
const PATH = /^[^?]*[./]/;

/**
 * Parses `scheme:body?k=v|middleware?k=v`. `-` means standard input or output, and a path without a scheme is a file.
 * Variables are substituted first if an environment is given; omit it for nested URIs.
 * @throws A `config` error for an invalid URI.
 */
export function parseUri(written: string, side: "input" | "output", environment?: Environment): ParsedUri {
  const shown = maskUri(written);
  const text = environment ? expandVariables(written, shown, environment) : written;
  // The end of such a password is unknown, so everything up to the last `@` is masked.
  if (isAmbiguous(text)) throw configErrors.URI_PASSWORD({ uri: shown.replace(/:\*{3}@.*@/s, ":***@") });
  return withoutSecretsOf(text, () => splitEndpoint(text, shown, side));
}

function splitEndpoint(text: string, shown: string, side: "input" | "output"): ParsedUri {
  // In `sep=|`, no middleware follows the `|`, so it is the value.
  const escaped = text.replace(/(?<=(?:sep|separator|delim|delimiter)=)\|(?=$|[&|])/g, "%7C");
  const [first = "", ...chain] = escaped.split(STEP_SEPARATOR);
  const portable = process.platform === "win32" ? fromWindowsPath(first) : first;
  const written = portable.replace(DRIVER, "$1:");
  const endpoint = withScheme(written, side);
  if (endpoint.trim() === "") throw configErrors.URI_EMPTY({});
  const scheme = SCHEME.exec(endpoint)?.[1];
  if (scheme === undefined)
    throw configErrors.URI_NO_SCHEME(
      { uri: shown },
      { hint: `write ./${shown} for a folder, or file:${shown} for a file` },
    );
  if (/^[a-z]$/i.test(scheme))
    throw configErrors.URI_NO_SCHEME({ uri: shown, near: `///${shown.replaceAll("\\", "/")}` });
  const { body, query } = splitQuery(endpoint.slice(scheme.length + 1));
  return {
    scheme: scheme.toLowerCase(),
    body,
    params: parseQuery(query),
    ...(query !== undefined && { rawQuery: query }),
    ...(endpoint === written ? {} : { bare: true }),
    middlewares: chain.map((item) => parseMiddleware(item, shown)),
    shown,
    text,
  };
}

/** Windows accepts slashes too, so plugins see only those. In `file:///C:/a`, the slashes before the drive are not part of the path. */
function fromWindowsPath(endpoint: string): string {
  return endpoint.replace(LOCAL_PATH, (path) => path.replaceAll("\\", "/").replace(/(?<=^\w+:)\/+(?=[a-z]:\/)/i, ""));
}

function withScheme(endpoint: string, side: "input" | "output"): string {
  if (PIPE.test(endpoint)) return endpoint.replace("-", side === "input" ? "file:///dev/stdin" : "file:///dev/stdout");

  const hasDrive = process.platform === "win32" && DRIVE.test(endpoint);
  if ((SCHEME.test(endpoint) && !hasDrive) || !PATH.test(endpoint)) return endpoint;
  return `${SQLITE_FILE.test(endpoint) ? "sqlite" : "file"}:${endpoint}`;
}

function parseMiddleware(text: string, shown: string): UriMiddleware {
  const { body, query } = splitQuery(text);
  const name = body.trim().replaceAll("-", "_");
  if (name === "") throw configErrors.URI_MIDDLEWARE_EMPTY({ uri: shown });
  return { name, params: parseQuery(query), ...(query === undefined ? {} : { query: decode(query) }) };
}

function splitQuery(text: string): { body: string; query?: string } {
  const at = text.indexOf("?");
  return at < 0 ? { body: text } : { body: text.slice(0, at), query: text.slice(at + 1) };
}

function parseQuery(query: string | undefined): [string, string][] {
  if (query === undefined) return [];
  return query
    .split("&")
    .filter((pair) => pair !== "")
    .map((pair) => {
      const at = pair.indexOf("=");
      if (at < 0) return [decode(pair), ""];
      const [name, value] = [decode(pair.slice(0, at)), pair.slice(at + 1)];
      return [name, isSqlParam(name) && isUnencodedSql(value) ? value : decode(value)];
    });
}

/** The name of a JSON member, as in `{"$gt":1}`, is not a reference. */
const REFERENCE = /\$\$|\$\{([^{}]*)\}|(?!(?<=[{,]\s*")\$\w+"\s*:)\$([A-Za-z_]\w*)/g;
/** A parameter with operators, as in `[{"$unwind":"$items"}]` or `{age:{$gt:1}}`, where `$name` is an operator or a field. */
const OPERATORS = /=[[{](?=(?:[^&|]*[{,])?\s*["']?\$\w+["']?\s*:)[^&|]*/g;
/** The name of a parameter of OData or Socrata, as in `?$top=5`. */
const DOLLAR_PARAMETER = /^[?&]\$[a-z]\w*=/;
const NAME = /^([A-Za-z_]\w*)(?::-(.*))?$/s;

/**
 * Substitutes environment variables before a URI is parsed, so a variable may contain any part of it. Unlike in a file,
 * an unset variable is an error. `${file:PATH}` is replaced if the caller has read the file into the entry `file:PATH`.
 */
function expandVariables(uri: string, shown: string, environment: Environment): string {
  const queries = [...uri.matchAll(OPERATORS)];
  return interpolate(
    uri,
    uri.matchAll(REFERENCE),
    ({ 0: written, 1: braced, 2: bare, index: at }): Insertion | undefined => {
      if (written === "$$") return undefined;
      const isInQuery = queries.some(({ 0: text, index }) => at > index && at < index + text.length);
      if (isInQuery && bare !== undefined && /[a-z]/.test(bare)) return undefined;
      const [, name, fallback] = bare === undefined ? (NAME.exec(braced ?? "") ?? []) : [bare, bare];
      if (name === undefined) return tokenInsertion(braced ?? "", environment);

      const insertion = variableInsertion(name, environment[name], fallback);
      if (insertion || DOLLAR_PARAMETER.test(uri.slice(at - 1))) return insertion;
      // In a masked part of the URI, `$name` may be part of a password.
      const isSecret = bare !== undefined && !shown.match(REFERENCE)?.includes(written);
      throw configErrors.URI_VARIABLE({ name: isSecret ? "after a $ in a secret" : name, uri: shown });
    },
  );
}

/** Message templates pass through. `${env:…}` in another field would be used literally. */
function tokenInsertion(token: string, environment: Environment): Insertion | undefined {
  if (token.startsWith("env:")) throw configErrors.URI_TEMPLATE({ token: `\${${token}}`, escaped: `$%7B${token}%7D` });

  const text = token.startsWith("file:") ? environment[token] : undefined;
  return text === undefined ? undefined : { text, kind: "secret" };
}
