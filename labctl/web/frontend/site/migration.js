// Copies the settings that earlier releases stored to today's keys.
import { releasedPredictions, releasedSteps } from "./course-released.js";
import { readSetting, writeSetting } from "./storage.js";

/** Today's values win, so this can run at every start. */
export function migrateSettings() {
  const predictions = readSetting("predictions");
  if (predictions) writeSetting("predictions", { ...releasedPredictions(predictions), ...predictions });
  const played = releasedSteps(readSetting("explained") ?? []);
  if (played.length) writeSetting("steps played", [...new Set([...played, ...readSetting("steps played") ?? []])]);
  const student = readSetting("code student");
  if (student) writeSetting("student", readSetting("student") ?? student);
}
