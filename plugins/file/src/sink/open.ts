import { requireCodec } from "@mqb/codecs";
import { withInferredTypes, withJsonCells } from "@mqb/dataset";
import { describeError, isTemplate, type OpenContext, type Publisher } from "@mqb/sdk";
import { PathDestination, pathProblem, TemplatedPublisher } from "@mqb/sdk/unstable";
import { type FileConfig, folderModeOf, pathOf } from "../config.ts";
import { isDirectoryError } from "../errors.ts";
import { statIfExists } from "../fs-calls.ts";
import { openParquetPublisher } from "../parquet/sink.ts";
import { OUTPUT_PATHS } from "../paths.ts";
import { openAppendPublisher } from "./append-publisher.ts";
import { withEmptyFiles } from "./empty-files.ts";
import { openFolder } from "./folder.ts";
import { openJsonArrayPublisher } from "./json-array.ts";
import { isStdout, openStreamPublisher } from "./stream-publisher.ts";

const MAX_CACHED_PATHS = 10_000;

export async function openSink(config: FileConfig, context: OpenContext): Promise<Publisher> {
  return withInferredTypes(withJsonCells(await openFiles(config, context), config.format, context), config, context);
}

async function openFiles(config: FileConfig, context: OpenContext): Promise<Publisher> {
  OUTPUT_PATHS.of(context).add(pathOf(config, context));
  const mode = folderModeOf(config);
  if (mode) return await openFolder(config, mode, context);
  const { path: template } = config;
  const open = (path: string, pathContext: OpenContext) => openPublisher({ ...config, path }, pathContext);
  if (isTemplate(template)) {
    // The files open only when a message names them, which is too late to find that their folder is read-only.
    context.assertWritable?.(pathOf(config, context));
    await requireCodec(config.compression);
    const protectionProblem = protectionCheck(config, context);
    const validate = (path: string) => pathProblem(path, template) ?? protectionProblem(path);
    const { clock, session } = context;
    const destination = new PathDestination(template, "file", { clock, session, target: template }, validate);
    const files = new TemplatedPublisher({ destination, target: template, open }, context);
    return withEmptyFiles(files, config, context, open, destination);
  }
  return withEmptyFiles(await openPublisher(config, context), config, context, open);
}

async function openPublisher(config: FileConfig, context: OpenContext): Promise<Publisher> {
  const path = pathOf(config, context);
  if (!isStdout(path)) context.assertWritable?.(path);
  if (config.format === "parquet") return openParquetPublisher(config, context);
  const stats = isStdout(path) ? undefined : await statIfExists(path).catch(() => undefined);
  if (stats?.isDirectory()) throw isDirectoryError(config.path);
  const isStream = isStdout(path) || (stats !== undefined && !stats.isFile());
  if (config.format === "json_array") return openJsonArrayPublisher(config, path, isStream, context);
  return (isStream ? openStreamPublisher : openAppendPublisher)(config, path, context);
}

/** A protected path fails only the message that names it. Accepted paths are cached, and checked again when they open. */
function protectionCheck(config: FileConfig, context: OpenContext): (path: string) => string | undefined {
  const accepted = new Set<string>();
  return (path) => {
    if (!context.assertWritable || accepted.has(path)) return undefined;
    try {
      context.assertWritable(pathOf({ ...config, path }, context));
    } catch (error) {
      return describeError(error);
    }
    if (accepted.size === MAX_CACHED_PATHS) accepted.clear();
    accepted.add(path);
    return undefined;
  };
}
