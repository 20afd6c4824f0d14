import type { JsonSchema } from "@mqb/core/plugin";
import { TextDocument } from "vscode-languageserver-textdocument";
import * as languageServer from "yaml-language-server";

/** Queries the YAML language server about a configuration. */
export interface Editor {
  /** Diagnostics with one-based line numbers. */
  diagnostics(text: string): Promise<{ readonly line: number; readonly message: string }[]>;
  /** The completions at the end of a line. */
  completions(text: string, line: number): Promise<string[]>;
  hover(text: string, line: number, column: number): Promise<string>;
}

const FILE = "file:///project/mqb.yaml";

export function openEditor(schema: JsonSchema): Editor {
  const service = languageServer.getLanguageService({
    schemaRequestService: (uri) => Promise.reject(new Error(`nothing may be fetched: ${uri}`)),
    workspaceContext: { resolveRelativePath: (relative) => relative },
  });
  service.configure({
    validate: true,
    completion: true,
    hover: true,
    yamlVersion: "1.2",
    schemas: [{ uri: "file:///mqb.schema.json", fileMatch: ["*.yaml"], schema: schema as never }],
  });
  let version = 0;
  const open = (text: string) => TextDocument.create(FILE, "yaml", ++version, text);
  return {
    async diagnostics(text) {
      const found = await service.doValidation(open(text), false);
      return found.map(({ range, message }) => ({
        line: range.start.line + 1,
        message: typeof message === "string" ? message : message.value,
      }));
    },
    async completions(text, line) {
      const written = text.split("\n")[line - 1]!;
      const { items } = await service.doComplete(open(text), { line: line - 1, character: written.length }, false);
      return items.map((item) => item.label);
    },
    async hover(text, line, column) {
      const hover = await service.doHover(open(text), { line: line - 1, character: column });
      return JSON.stringify(hover?.contents ?? "");
    },
  };
}
