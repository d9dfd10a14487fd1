import { report } from "./job.js";

import cron from "node-cron";
import { once } from "tenure-client";

cron.schedule("* * * * * *", () => once("report", "* * * * * *", report));
