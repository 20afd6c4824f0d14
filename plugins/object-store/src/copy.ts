import {
  formatTraits,
  patternAsTarget,
  recordsOfCopy,
  requireFolderFormat,
  rollingFields,
  STATE_FOLDER,
  withBackslashNull,
  withFolderFormat,
  withPartitionFields,
  withRolling,
  withTypedValues,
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
    config: withPartitionFields(recordsOfCopy(withBackslashNull(written, request, "input"), request)),
    starts: "the first object",
    ends: "the last object that a listing finds",
    endsByDefault: true,
    isStored: true,
    effect: false,
    honorsLast: "scan",
  }),
  target(given, request) {
    const { uri, drain, resume, limit } = request;
    requireFolderFormat(given, request);

    const url = String(given["url"]);
    if (!isTemplate(url) && url.includes("*")) throw patternAsTarget(url);

    const written = withBackslashNull(withTypedValues(withFolderFormat(given, uri, true)), request, "output");
    if (FOLDER_OPTIONS.some((name) => written[name] != null)) return { config: written };
    if (!namesFile(url)) return { config: { date_partition: false, ...written } };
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
  deadLetter: (written, { uri }) => ({ config: withTypedValues(withFolderFormat(written, uri, false)) }),
  forInput: withRolling,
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
