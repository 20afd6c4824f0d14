// One module for all loops, without a heap. The caller owns every area and the slack after it.
export { csv } from "./csv";
export { fields } from "./fields";
export { pieces } from "./pieces";
export { rows } from "./rows";
export { split } from "./split";
export { text } from "./text";
