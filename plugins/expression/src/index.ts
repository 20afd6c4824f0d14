import { API_VERSION, definePlugin, type Plugin } from "@mqb/sdk";
import { compileComputation } from "./computation.ts";
import { compileEvaluator } from "./evaluator.ts";
import { compilePredicate } from "./predicate.ts";
import { partsRead, renameMetadata } from "./reads.ts";

export { expressionErrors } from "./errors.ts";
export { compileExpression, compileUnary, type Expression } from "./evaluate.ts";

/** The expression language, compatible with ZEN. */
const plugin: Plugin = definePlugin({
  name: "@mqb/expression",
  apiVersion: API_VERSION,
  services: {
    expressions: {
      predicate: compilePredicate,
      evaluator: compileEvaluator,
      computation: compileComputation,
      reads: partsRead,
      renameMetadata,
    },
  },
});
export default plugin;
