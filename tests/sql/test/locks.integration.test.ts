import { testOpenTransaction, testStalledScan } from "./locks-suite.ts";

testOpenTransaction("postgres", "postgres");
testStalledScan("mariadb");
