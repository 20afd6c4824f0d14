import { resolve } from "node:path";
import {
  configurationSchema,
  type DocumentProblem,
  listValues,
  maskSource,
  type Redactor,
  toCommand,
} from "@mqb/config";
import { formatPath } from "@mqb/core";
import { Document } from "yaml";
import * as z from "zod";
import {
  availablePlugins,
  errorsOf,
  invalidConfiguration,
  isMissingPlugin,
  type LoadedConfiguration,
  load,
} from "../configuration/load.ts";
import { defineOperation, verbatim } from "../operation.ts";
import { loadAll } from "../plugins/load.ts";
import { documentInput, problemSchema, toProblems } from "./problems.ts";

export const configShow = defineOperation({
  name: "config_show",
  description: "List every value of the effective configuration with its origin",
  mutates: false,
  input: z.strictObject({ document: documentInput }),
  output: z.object({
    values: z.array(z.object({ path: z.string(), value: z.unknown(), origin: z.string(), secret: z.boolean() })),
    errors: z.array(problemSchema),
  }),
  async run(input, context) {
    const loaded = await load(context, input);
    return {
      values: listValues(loaded.configuration, loaded).map((value) => ({ ...value, path: formatPath(value.path) })),
      errors: toProblems(errorsOf(loaded), loaded.folder, context),
    };
  },
});

export const configExport = defineOperation({
  name: "config_export",
  description: "Return the configuration as one YAML document, with variables expanded and secrets masked",
  mutates: false,
  input: z.strictObject({}),
  output: z.object({ source: z.string(), document: verbatim(z.string()) }),
  async run(_, context) {
    const loaded = await load(context);
    const syntaxErrors = syntaxErrorsOf(loaded);
    if (syntaxErrors.length > 0) throw invalidConfiguration(loaded.name, syntaxErrors);
    return { source: loaded.name, document: toYaml(loaded, context.redactor) };
  },
});

export const configSource = defineOperation({
  name: "config_source",
  description: "Return the configuration file as it is written, with literal secrets masked",
  mutates: false,
  input: z.strictObject({}),
  output: z.object({
    source: z.string(),
    document: verbatim(z.string()),
    as_written: z.boolean().describe("False for a module or a file with errors: `document` is that of `config_export`"),
    masked: z.boolean().describe("`document` has *** in place of secrets, so it must not replace the file"),
    variables: verbatim(z.record(z.string(), z.string())).describe("Masked values, for `check` of an edited document"),
    syntax_error: verbatim(z.string()).optional().describe("Why the file cannot be parsed. `document` is then empty."),
  }),
  async run(_, context) {
    const loaded = await load(context);
    const [problem] = toProblems(syntaxErrorsOf(loaded), loaded.folder, context);
    if (problem) {
      const { name: source } = loaded;
      return { source, document: "", as_written: false, masked: true, variables: {}, syntax_error: problem.text };
    }

    const written = maskSource(loaded.configuration, loaded, context.redactor);
    const document = written?.text ?? toYaml(loaded, context.redactor);
    const masked = written?.isMasked ?? document.includes("***");
    return { source: loaded.name, document, as_written: !!written, masked, variables: written?.variables ?? {} };
  },
});

/** A file with such an error has no values, which must not be mistaken for an empty configuration. */
function syntaxErrorsOf(loaded: LoadedConfiguration): DocumentProblem[] {
  return errorsOf(loaded).filter(({ code }) => code === "MQB_CONFIG_SYNTAX");
}

function toYaml(loaded: LoadedConfiguration, redactor: Redactor): string {
  const document = new Document({});
  for (const { path, value, origin } of listValues(loaded.configuration, loaded)) {
    if (origin !== "default" && path.length > 0) document.setIn(redactor.json(path), redactor.json(value));
  }
  return document.toString({ lineWidth: 0 });
}

export const configSchema = defineOperation({
  name: "config_schema",
  description: "Return the JSON Schema of a configuration for the installed plugins",
  mutates: false,
  input: z.strictObject({}),
  output: verbatim(z.record(z.string(), z.unknown())),
  run: async (_, context) => ({ ...configurationSchema(await loadAll(await availablePlugins(context))) }),
});

export const toCli = defineOperation({
  name: "to_cli",
  description: "Convert a configuration to an equivalent command line, with variables in place of secrets",
  mutates: false,
  input: z.strictObject({
    document: documentInput,
  }),
  output: verbatim(
    z.object({
      command: z.string().describe("Quoted for a POSIX shell"),
      required_env: z.array(z.string()),
    }),
  ),
  async run({ document }, context) {
    const loaded = await load(context, { document });
    const errors = errorsOf(loaded).filter((problem) => !isMissingPlugin(problem));
    if (errors.length > 0) throw invalidConfiguration(loaded.name, errors);
    const environment = document === undefined ? context.environment : {};

    // Plugin paths are relative to the configuration file, which the command does not have.
    const { configuration, folder } = loaded;
    const plugins = configuration.settings.plugins.map((one) => (/^\.\.?[/\\]/.test(one) ? resolve(folder, one) : one));
    const result = toCommand(
      { ...configuration, settings: { ...configuration.settings, plugins } },
      loaded,
      environment,
    );
    return { command: result.command, required_env: [...result.requiredEnv] };
  },
});
