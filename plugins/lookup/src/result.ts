import { isUtf8 } from "node:buffer";
import { asBuffer, type Message, type Outcome } from "@mqb/core/plugin";
import { MAX_JSON_DEPTH, scanJsonValue, skipJsonBlank } from "@mqb/kernel";
import { compactJson } from "./compact-json.ts";
import { errors } from "./errors.ts";

/** A lookup result as compact JSON; `null` if nothing was found. */
export interface LookupResult {
  readonly found: boolean;
  readonly json: Uint8Array;
}

/** A lookup result or its failure. */
export type ResultOrFailure = LookupResult | Failure;

export interface Failure {
  readonly error: unknown;
}

export function isFailure(answer: ResultOrFailure): answer is Failure {
  return "error" in answer;
}

export const NULL: Uint8Array = Buffer.from("null");
export const NOTHING: LookupResult = { found: false, json: NULL };

/** The metadata entry with the HTTP status of a response. */
export const HTTP_STATUS = "http_status_code";
/** Statuses that are not caused by the message and can succeed later. */
const TRANSIENT_STATUSES: readonly number[] = [401, 403, 405, 407, 408, 429];

/** Converts the outcomes of one endpoint's requests to lookup results. */
export class Outcomes {
  private readonly path: string;
  private readonly isDryRun: boolean;
  private readonly stack = new Uint8Array(MAX_JSON_DEPTH);

  /** `path` names the endpoint in errors. In a dry run, endpoints do not respond. */
  constructor(path: string, isDryRun: boolean) {
    this.path = path;
    this.isDryRun = isDryRun;
  }

  read(outcome: Outcome): ResultOrFailure {
    switch (outcome.type) {
      case "replied":
        return this.reply(outcome.message);
      case "filtered":
        // The endpoint's filter removed the request.
        return NOTHING;
      case "failed":
        return { error: outcome.error };
      case "dead_lettered":
        return { error: errors.DEAD_LETTERED({ path: this.path }) };
      default:
        return this.isDryRun ? NOTHING : { error: errors.NO_ANSWER({ path: this.path }) };
    }
  }

  private reply({ payload, metadata }: Message): ResultOrFailure {
    const { path } = this;
    const written = metadata.get(HTTP_STATUS);
    const status = written !== undefined && /^\d{3}$/.test(written) ? Number(written) : undefined;
    if (status === 404) return NOTHING;
    if (status !== undefined && (status < 200 || status > 299)) {
      const row = status < 400 || status >= 500 || TRANSIENT_STATUSES.includes(status) ? errors.BUSY : errors.REFUSED;
      return { error: row({ path, status }) };
    }
    return this.payload(payload);
  }

  /** JSON is kept and other payloads become a JSON string. An empty payload or null means not found. */
  private payload(payload: Uint8Array): ResultOrFailure {
    if (payload.length === 0) return NOTHING;
    if (!isUtf8(payload)) return { error: errors.BINARY_RESPONSE({ path: this.path }) };
    if (!this.isJson(payload)) {
      return { found: true, json: Buffer.from(JSON.stringify(asBuffer(payload).toString("utf8"))) };
    }
    const json = compactJson(payload);
    return json.length === NULL.length && NULL.every((byte, i) => json[i] === byte) ? NOTHING : { found: true, json };
  }

  private isJson(bytes: Uint8Array): boolean {
    const { length } = bytes;
    const behind = scanJsonValue(bytes, skipJsonBlank(bytes, 0, length), length, this.stack);
    return behind >= 0 && skipJsonBlank(bytes, behind, length) === length;
  }
}
