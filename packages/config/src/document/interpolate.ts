/**
 * Inserts the values of variables and files into a string. Inside a URL, a value is encoded for its position, because nobody
 * can percent-encode a password that a secret manager generates.
 * @module
 */

import { percentDecode } from "@mqb/core/plugin";
import { isAmbiguous } from "../redact/user-info.ts";
import { decode, isSqlParam, isUnencodedSql } from "../uri/encoding.ts";
import { markVerbatim } from "./verbatim.ts";

/** The value of one reference. */
export interface Insertion {
  readonly text: string;
  /** `secret` is never a template. `plain` can be one outside a URL. `written`, as a default is, belongs to the text. */
  readonly kind: "secret" | "plain" | "written";
}

/** Finding a position takes time in proportion to the text, and no URL has this many parts. */
const MAX_URL_REFERENCES = 100;
/** Stands for a template token or a later value, whose characters are no delimiters. */
const OPAQUE = "\uFDD1";
const TOKEN = /\$\{[^{}]*\}/g;

const URL_START = /^(?:jdbc:)?[a-z\uFDD1][\w+.\uFDD1-]*:\/\//i;
/** What can precede the parameters of a URI: a scheme, a path, `-` or a token. */
const URI_HEAD = /^(?:[a-z][\w+.-]*:(?!\s)[^"\n]*|-|(?=.*[./\uFDD1])[^\s"']*)$/i;
const PARAMS_START = /\?|#(?=\w[\w.-]*=)/;
const PARAM_NAME = /^([\w.$%[\]\uFDD1-]+)=(?!=)/;

/** The characters to encode at each position. */
const IN_LOGIN = /[^\w.~\uFDD0-]/gu;
const IN_QUERY = /[^\w.~:/,=\uFDD0-]/gu;
const IN_WEB_PATH = /[^\w.~:/,=@;+&!*'()\uFDD0-]/gu;
/** Other characters are kept, because the path of a socket is not decoded. */
const IN_PATH = /[%?#|$\p{Cc}]/gu;
/** Other escapes would make `isUnencodedSql` take the text for unencoded. */
const IN_SQL = /[%&#|+$\p{Cc}]/gu;

/**
 * Replaces the references in a string.
 * @param resolve Returns `undefined` to keep a reference.
 */
export function interpolate(
  text: string,
  references: Iterable<RegExpExecArray>,
  resolve: (reference: RegExpExecArray) => Insertion | undefined,
): string {
  const insertions: Insertion[] = [];
  /** The text before each insertion, and after the last one. */
  const literals: string[] = [];
  let from = 0;
  for (const reference of references) {
    const insertion = resolve(reference);
    if (!insertion) continue;
    insertions.push(insertion);
    literals.push(text.slice(from, reference.index));
    from = reference.index + reference[0].length;
  }
  literals.push(text.slice(from));

  let result = literals[0]!;
  for (const [index, insertion] of insertions.entries()) {
    const mayEncode = insertions.length <= MAX_URL_REFERENCES;
    result += mayEncode ? insert(insertion, result, literals.slice(index + 1).join(OPAQUE)) : outsideUrl(insertion);
    result += literals[index + 1];
  }
  return result;
}

function insert(insertion: Insertion, textBefore: string, textAfter: string): string {
  const { text, kind } = insertion;
  if (kind === "written") return text;

  const before = textBefore.replace(TOKEN, OPAQUE);
  const after = textAfter.replace(TOKEN, OPAQUE);
  // As in `${file:${FOLDER}/password}`.
  if (/^\$\{\w+:[^{}]*$/.test(before.slice(before.lastIndexOf("${")))) return text;
  return inUrl(markVerbatim(text), before, after) ?? outsideUrl(insertion);
}

function outsideUrl({ text, kind }: Insertion): string {
  return kind === "secret" ? markVerbatim(text) : text;
}

/** Returns `undefined` if the position is not inside a URL. */
function inUrl(value: string, before: string, after: string): string | undefined {
  const param = paramAt(before);
  if (param !== undefined) return inParam(value, param, after.split(/[&|]/, 1)[0]!);

  // A list of servers has several URLs, so the last one counts.
  const authorityAt = before.lastIndexOf("://");
  const authority = authorityAt < 0 ? undefined : before.slice(authorityAt + 3);
  if (authority !== undefined && !/[\s/?#|]/.test(authority)) {
    const login = /^([^\s/?#|@]*)@/.exec(after)?.[1];
    return login === undefined ? inHost(value, authority, after) : inLogin(value, authority + login);
  }

  const isPath = URL_START.test(before) ? !/\s/.test(before) : /^(?:file|sqlite):(?!\s)/i.test(before);
  if (!isPath || before.includes("|")) return undefined;
  return inPath(value, after, /^(?:http|ws)s?:/i.test(before) ? IN_WEB_PATH : IN_PATH);
}

/** @param others The rest of the login. Without a colon there, the value can be `user:password`. */
function inLogin(value: string, others: string): string {
  const parts = others.includes(":") ? [value] : value.split(/:(.*)/s, 2);
  return parts.map((part) => encode(part, IN_LOGIN)).join(":");
}

/** The value can hold a port, more hosts or the whole rest of the URL, so only what cannot be those is changed. */
function inHost(value: string, authority: string, after: string): string {
  const isSocketFolder = authority.endsWith("@") && value.startsWith("/") && /^[:/]/.test(after);
  if (isSocketFolder) return encode(value, IN_LOGIN);

  const isIpv6 = /^[\da-f:]+$/i.test(value) && /::|(?::[^:]+){7}/.test(value);
  return isIpv6 && /^$|[@,]$/.test(authority) ? `[${value}]` : value;
}

function inPath(value: string, after: string, unsafe: RegExp): string {
  // At the end of the path, the value can hold the query too.
  const queryAt = /^(?:$|[&|#])/.test(after) ? value.search(/\?[\w.$[\]-]+=/) : -1;
  return queryAt < 0 ? encode(value, unsafe) : encode(value.slice(0, queryAt), unsafe) + value.slice(queryAt);
}

/** The start of the parameter in which a text ends, such as `password=`, or `undefined` outside the query of a URI. */
function paramAt(before: string): string | undefined {
  const [endpoint = "", ...steps] = before.split("|");
  const head = endpoint.split(PARAMS_START, 1)[0]!;
  const current = steps.at(-1) ?? endpoint;
  const start = current.search(PARAMS_START);
  if (start < 0 || !URI_HEAD.test(head)) return undefined;

  // Prose and expressions have question marks too.
  const query = current.slice(start + 1);
  const isStep = steps.length > 0 && /^\s*[\w-]+\?/.test(current);
  const isUrl = URL_START.test(head) && !/\s/.test(head);
  if (!isStep && !isUrl && !PARAM_NAME.test(query)) return undefined;
  return query.split(/&|#(?=\w[\w.-]*=)/).at(-1);
}

/** @param rest The text of the parameter after the value. */
function inParam(value: string, param: string, rest: string): string {
  // In place of a name, the value holds whole parameters.
  if (/^[\w.-]*$/.test(param)) return value;

  const [assignment = "", name = ""] = PARAM_NAME.exec(param) ?? [];
  const start = param.slice(assignment.length);
  if (isSqlParam(name) && isUnencodedSql(start + OPAQUE + rest)) return value;
  if (isSqlParam(name)) return isUnencodedSql(value) ? encodeAll(value, IN_SQL) : encode(value, IN_SQL);

  // The parameter is decoded before a JSON literal or a nested URL in it is parsed, so those need their own escapes.
  const [before, after] = [decode(start), decode(rest)];
  const inString = openJsonString(before);
  if (inString !== undefined) {
    const text = inUrl(value, inString, after.split('"', 1)[0]!) ?? decode(value);
    return encodeAll(JSON.stringify(text).slice(1, -1), IN_QUERY);
  }
  const nested = inUrl(value, before, after);
  if (nested !== undefined) return encodeAll(nested, IN_QUERY);

  const isUrlWithEscapedLogin = start === "" && !isAmbiguous(value) && isAmbiguous(decode(value));
  return isUrlWithEscapedLogin ? encodeAll(value, IN_QUERY) : encode(value, IN_QUERY);
}

/** The start of the string in which a JSON literal ends, or `undefined` if it ends outside a string. */
function openJsonString(text: string): string | undefined {
  if (!/^\s*[[{]/.test(text)) return undefined;
  const pieces = text.replace(/\\./gs, OPAQUE).split('"');
  return pieces.length % 2 === 0 ? pieces.at(-1) : undefined;
}

/** Keeps valid escapes, so that a value which is already encoded keeps working. Those that are not UTF-8 cannot be decoded. */
function encode(text: string, unsafe: RegExp): string {
  const pieces = text.split(/((?:%[0-9a-f]{2})+)/i);
  return pieces
    .map((piece, index) => (index % 2 === 1 && percentDecode(piece) !== piece ? piece : encodeAll(piece, unsafe)))
    .join("");
}

function encodeAll(text: string, unsafe: RegExp): string {
  return text.replace(unsafe, (char) => Buffer.from(char).toString("hex").toUpperCase().replace(/../g, "%$&"));
}
