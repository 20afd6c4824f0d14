import { testReaders } from "./readers.ts";
import { isMysql, SERVER } from "./server.ts";

testReaders(SERVER, !(await isMysql()));
