import { parseJson } from "@mqb/json";
import { asBuffer } from "@mqb/sdk";
import { compilePattern, PATTERN_HINT } from "@mqb/sdk/unstable";
import { Ajv, type AnySchemaObject, type Options } from "ajv";
import { Ajv2019 } from "ajv/dist/2019.js";
import { Ajv2020 } from "ajv/dist/2020.js";
import formats from "ajv-formats";
import type { RegisteredSchema } from "../client.ts";
import type { Codec } from "./codec.ts";

/** The payload is never rewritten, so its numbers stay exact. Only encoding validates it against the schema. */
export async function jsonSchemaCodec(schema: RegisteredSchema, encodes: boolean): Promise<Codec> {
  const validate = encodes ? await compile(schema) : undefined;
  return {
    decode(body, out) {
      parseJson(body);
      out.put(body);
      return undefined;
    },
    encode(json, out) {
      // Validation would see only the last of two equal keys.
      parseJson(json, { duplicateKeys: "reject" });
      if (validate!(JSON.parse(asBuffer(json).toString()))) return out.put(json);
      const { instancePath, message, params } = validate!.errors![0]!;
      const extra = typeof params["additionalProperty"] === "string" ? ` (${params["additionalProperty"]})` : "";
      throw new Error(`${instancePath || "the payload"} ${message}${extra}`);
    },
  };
}

function compile({ text, references }: RegisteredSchema) {
  const root = JSON.parse(text) as AnySchemaObject;
  const draft = root.$schema ?? "";
  const options: Options = {
    strict: false,
    logger: false,
    validateSchema: false,
    ownProperties: true,
    multipleOfPrecision: 9,
    code: { regExp: Object.assign(linearRegExp, { code: "linearRegExp" }) },
    async loadSchema(uri) {
      // With an `$id`, a relative name arrives as an absolute URI. Nothing is fetched from that URI.
      const name = references.has(uri) ? uri : [...references.keys()].find((one) => uri.endsWith(`/${one}`));
      if (name === undefined) throw new Error(`${uri} is not among the references of the schema`);
      return JSON.parse(references.get(name)!) as AnySchemaObject;
    },
  };
  const OlderAjv = draft.includes("2019-09") ? Ajv2019 : Ajv;
  const ajv = new (draft.includes("2020-12") ? Ajv2020 : OlderAjv)(options);
  formats.default(ajv);
  // Draft 4 schemas name themselves with `id`, which Ajv rejects.
  return ajv.removeKeyword("id").compileAsync(root);
}

/** Ajv identifies a compiled pattern by its `toString`. */
function linearRegExp(pattern: string): { test(text: string): boolean; toString(): string } {
  try {
    const compiled = compilePattern(pattern, "javascript");
    return { test: (text) => compiled.test(text), toString: () => pattern };
  } catch (cause) {
    throw new Error(`the pattern ${pattern} is invalid: ${(cause as Error).message}; ${PATTERN_HINT}`, { cause });
  }
}
