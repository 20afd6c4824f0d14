import {
  formatTraits,
  patternAsTarget,
  recordsOfCopy,
  requireFolderFormat,
  rollingFields,
  STATE_FOLDER,
  withBackslashNull,
} from "@mqb/dataset";
import { EXTENSIONS, formatExtension } from "@mqb/formats";
import { errors, isTemplate } from "@mqb/sdk";
import type { CopyDefinition, EndpointCommands, EndpointTraits, RawConfig } from "@mqb/sdk/commands";

/** The options that only a folder has. */
const FOLDER_OPTIONS = [
  ...Object.keys(rollingFields),
  "name_by",
  "idempotency",
  "date_partition",
  "date_partition_style",
];
const FOLDER_HINT = "end the URL with / to write a folder of objects";

export function traits(written: RawConfig): EndpointTraits {
  return formatTraits(written, String(written["url"]));
}

export const copy: CopyDefinition = {
  source: (written, request) => ({
    config: recordsOfCopy(withBackslashNull(written, request, "input"), request),
    starts: "the first object",
    ends: "the last object that a listing finds",
    endsByDefault: true,
    isStored: true,
    effect: false,
    honorsLast: "scan",
  }),
  target(given, request) {
    const written = withBackslashNull(given, request, "output");
    const { drain, resume, limit } = request;
    requireFolderFormat(written, request);

    const url = String(written["url"]);
    if (!isTemplate(url) && url.includes("*")) throw patternAsTarget(url);
    if (!namesFile(url) || FOLDER_OPTIONS.some((name) => written[name] != null))
      return { config: withBackslashNull(asFolder(written), request, "output") };
    if (written["single_object"] === null) return { config: written };
    if (!drain || resume) {
      const notice = "an object cannot grow, so a folder of objects is written under the target's name";
      return { config: written, ...(written["single_object"] === undefined && { notice }) };
    }
    if (limit !== undefined)
      throw errors.INVALID_CONFIG(
        { target: "object_store", reason: "--limit cannot write a single object" },
        { hint: FOLDER_HINT },
      );
    return { config: { single_object: "create", ...written } };
  },
};

export const withOverwrite: NonNullable<EndpointCommands["withOverwrite"]> = (written) => {
  if (written["single_object"] != null) return { ...written, single_object: "replace" };
  const reason = "only a single object can be replaced";
  const hint = `name one object, such as s3://bucket/orders.csv, and use --drain, or write to a new folder; to replace a folder, first delete all of it, including ${STATE_FOLDER}`;
  throw errors.INVALID_CONFIG({ target: "object_store", reason }, { hint });
};

function namesFile(url: string): boolean {
  return !url.endsWith("/") && !isTemplate(url) && EXTENSIONS.has(formatExtension(url));
}

/** Payloads as JSON Lines instead of envelopes, and no folders of the write time unless they are asked for. */
function asFolder(written: RawConfig): RawConfig {
  const named = EXTENSIONS.get(formatExtension(`file.${String(written["extension"])}`));
  const format = written["format"] === undefined && (named ?? { format: "raw", single_line_json: true });
  const isPlain = FOLDER_OPTIONS.every((name) => written[name] == null);
  return { ...format, ...(isPlain && { date_partition: false }), ...written };
}
