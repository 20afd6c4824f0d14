import { readFileSync, statSync } from "node:fs";
import { resolve } from "node:path";
import { type Configuration, type Environment, interpolate, mapStrings, secretParts } from "@mqb/config";
import { formatPath, isMap, type Path } from "@mqb/core";
import { describeError, percentDecode } from "@mqb/core/plugin";
import { decodeText } from "@mqb/sdk/unstable";
import type { HostContext } from "../context.ts";
import { hostErrors } from "../errors.ts";

/** Options that name a file which a plugin reads when it opens. The `file` endpoint is a map, so it does not match. */
const FILE_OPTION = /(?:^|_)file$|^(?:handler|proto_path|descriptor_set_path)$/;
/** These name files inside a spool, which mqb writes. */
const SPOOL_OPTION = /^(?:done|producer|consumer)_file$/;
/** The parameters whose file is read when a URI is expanded, so that the long form no longer names it. */
const FILE_PARAM = /[?&](?:body|config)_file=([^&|]+)/g;
const TOKEN = /\$\{(env|file):([^{}]+)\}/g;
/** `$$` is matched so that it is skipped: it escapes a reference. */
const FILE_REFERENCE = /\$\$|\$\{file:([^{}]+)\}/g;
/** The path of an encryption key, with dots. */
const KEY_OPTION = /\.encryption\.(?:key$|decrypt_keys\.)/;
/** The last parameter of a URI, if it holds encryption keys. */
const KEY_PARAM =
  /(?:[?&#]encryption(?:\.(?:key|decrypt_keys[^=&|]*))?|\|\s*encryption\?(?:[^|]*&)?(?:key|decrypt_keys[^=&|]*))=[^&|]*$/;
const MAX_SECRET_FILE_BYTES = 64 * 1024;

/**
 * Protects the files that a trusted configuration refers to, and registers the values of its `${env:…}` and `${file:…}`
 * tokens as secrets. They are resolved after parsing, so they are not among the secrets of the configuration.
 */
export function registerReferences(document: unknown, context: HostContext): void {
  const { cwd, environment, redactor, protectedPaths } = context;
  const visit = (value: unknown, key: string): void => {
    if (Array.isArray(value)) for (const item of value) visit(item, key);
    else if (isMap(value)) for (const [name, member] of Object.entries(value)) visit(member, name);
    if (typeof value !== "string" || value === "") return;
    for (const file of filesNamedBy(key, value)) protectedPaths.add(resolve(cwd, file));
    for (const [, kind, name = ""] of value.matchAll(TOKEN)) {
      redactor.add(kind === "env" ? (environment[name] ?? "") : readSecret(resolve(cwd, name)));
    }
  };
  visit(document, "");
}

/**
 * Replaces each `${file:…}` in the enabled routes and the named endpoints of a trusted configuration with the text of the
 * file, without its final line break, and adds that text to its `secrets`. Encryption keys are left to their plugin, because
 * they can be binary, and `check` must work on a machine that does not have them.
 * @throws A `config` error if a file cannot be read or is empty, as it can be while it is replaced.
 */
export function withSecretFiles(configuration: Configuration, cwd: string): Configuration {
  const secrets = new Set(configuration.secrets);
  const visit = (config: unknown, at: Path): unknown =>
    mapStrings(config, (text, path) =>
      interpolate(text, KEY_OPTION.test(`.${path.join(".")}`) ? [] : fileReferences(text), ([, file]) => {
        const secret = readReferenced(file!, cwd, formatPath([...at, ...path]));
        for (const part of secretParts(secret.trim())) secrets.add(part);
        return { text: secret, kind: "secret" };
      }),
    );
  return {
    ...configuration,
    routes: configuration.routes.map((one) => (one.enabled ? { ...one, config: visit(one.config, one.path) } : one)),
    publishers: configuration.publishers.map((one) => ({ ...one, endpoint: visit(one.endpoint, one.path) })),
    secrets: [...secrets],
  };
}

/**
 * The variables for the URIs of a command, with an entry `file:PATH` for each `${file:PATH}` in them. The text of those files is
 * registered as secret. Remote callers get none, because they could send any file of this machine to a server.
 * @param uris By the names of the arguments.
 * @throws A `config` error if a file cannot be read or is empty.
 */
export function environmentOfUris(uris: Readonly<Record<string, string>>, context: HostContext): Environment {
  const { environment, redactor, cwd, remoteCallers } = context;
  if (remoteCallers) return environment;

  const files: Record<string, string> = {};
  for (const [argument, uri] of Object.entries(uris)) {
    for (const [, file] of fileReferences(uri)) {
      const secret = readReferenced(file!, cwd, `the ${argument}`);
      for (const part of secretParts(secret.trim())) redactor.add(part);
      redactor.learn([secret]);
      files[`file:${file}`] = secret;
    }
  }
  return { ...environment, ...files };
}

/** The `${file:…}` references of a text, except those of encryption keys in a URI. */
function fileReferences(text: string): RegExpExecArray[] {
  const references = [...text.matchAll(FILE_REFERENCE)];
  return references.filter(({ 1: file, index }) => file !== undefined && !KEY_PARAM.test(text.slice(0, index)));
}

function readReferenced(file: string, cwd: string, field: string): string {
  try {
    return readText(resolve(cwd, file));
  } catch (error) {
    throw hostErrors.SECRET_FILE({ file, field, reason: describeError(error) });
  }
}

/** A pipe is rejected, because each reload reads the file again. */
function readText(path: string): string {
  const stats = statSync(path);
  if (!stats.isFile()) throw new Error("it is not a regular file");
  if (stats.size > MAX_SECRET_FILE_BYTES) throw new Error(`it has more than ${MAX_SECRET_FILE_BYTES} bytes`);
  const text = decodeText(readFileSync(path)).replace(/\r?\n$/, "");
  if (text === "") throw new Error("it is empty");
  return text;
}

/** The files that an option names: as its value, as a URI parameter, or in `${file:…}` tokens. */
export function filesNamedBy(key: string, value: string): string[] {
  const tokens = [...value.matchAll(TOKEN)].filter(([, kind]) => kind === "file").map(([, , name]) => name!);
  const named = [...tokens, ...Array.from(value.matchAll(FILE_PARAM), ([, name = ""]) => percentDecode(name))];
  return value !== "" && FILE_OPTION.test(key) && !SPOOL_OPTION.test(key) ? [value, ...named] : named;
}

/** Whatever resolves the reference reports a file that cannot be read. */
function readSecret(path: string): string {
  try {
    return readText(path).trim();
  } catch {
    return "";
  }
}
