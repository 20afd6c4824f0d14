/** Loads and validates mqb configurations from files, environment variables and URIs. */

export {
  type CheckedConfiguration,
  type CheckOptions,
  type ConfiguredRoute,
  checkConfiguration,
  concernsOneRoute,
} from "./check.ts";
export { interpolate } from "./document/interpolate.ts";
export { type Configuration, loadConfiguration, readSource } from "./document/load.ts";
export { type DocumentProblem, type Excerpt, inDocumentOrder } from "./document/problem.ts";
export type { NamedEndpoint } from "./document/publishers.ts";
export { documentPath, type RawRoute } from "./document/routes.ts";
export type { AppSettings } from "./document/settings.ts";
export { shownPath, withShownPaths } from "./document/short-route.ts";
export {
  type Location,
  locate,
  type Source,
  type SourceNode,
  type SourceText,
  type SourceValue,
  type SourceVariable,
  type SubstitutedValue,
} from "./document/source-map.ts";
export { mapStrings } from "./document/verbatim.ts";
export { stepRouteOf } from "./lint/step-rules.ts";
export type { Install } from "./missing-packages.ts";
export { namesInRoutes } from "./names.ts";
export { isSecretName } from "./redact/secret-names.ts";
export { type MaskedSource, maskSource, withoutComments } from "./redact/source-text.ts";
export { isOnlyMasked } from "./redact/uri.ts";
export { secretParts, uriSecrets } from "./redact/variable-secrets.ts";
export { type RenderOptions, renderProblem } from "./render.ts";
export { configurationSchema } from "./schema/configuration.ts";
export { toDocument } from "./to-cli/document.ts";
export { listValues, originOf, type ShownValue } from "./show.ts";
export { type Command, toCommand } from "./to-cli/command.ts";
export { withoutFileParams } from "./uri/file-params.ts";
export * from "./uri.ts";
