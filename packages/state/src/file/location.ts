import { resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { percentDecode } from "@mqb/core/plugin";
import { stateErrors } from "../errors.ts";
import { parseStateUrl } from "../state-url.ts";

/**
 * Resolves a `file:` URL or a plain path against `baseDir`.
 *
 * @throws A `config` error if the URL does not name a local file.
 */
export function locateStateFile(url: string, baseDir: string): string {
  if (!/^file:/i.test(url)) return resolve(baseDir, url);
  const { body } = parseStateUrl(url, []);
  const invalid = (reason: string) => stateErrors.INVALID_URL({ url, reason });
  if (body === "" || body.endsWith("/")) throw invalid("it names no file");
  if (body.startsWith("//")) {
    const host = /^\/\/([^/]*)/.exec(body)![1]!;
    if (host !== "" && host !== "localhost") {
      throw invalid(`"${host}" would be a host; write file:${body.slice(2)} or file:///… with an absolute path`);
    }
    try {
      return fileURLToPath(`file:${body}`);
    } catch (cause) {
      throw stateErrors.INVALID_URL({ url, reason: "it is not a valid path on this platform" }, { cause });
    }
  }
  return resolve(baseDir, percentDecode(body));
}
