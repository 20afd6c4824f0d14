import { testSink } from "./sink-suite.ts";

testSink("sqlite");
