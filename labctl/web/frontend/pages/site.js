// The lab in a browser. To add a screen, put it into the list below.
import { language, onLanguageChange, setLanguage } from "../core/i18n.js";
import { App } from "../site/app.js";
import { CodeScreen } from "../site/code.js";
import { CourseScreen } from "../site/course-screen.js";
import { LabScreen } from "../site/lab-screen.js";
import { LevelsScreen } from "../site/levels.js";
import { migrateSettings } from "../site/migration.js";
import { Python } from "../site/python.js";
import { Session } from "../site/session.js";
import { followProfile, readSetting, writeSetting } from "../site/storage.js";
import { StoriesScreen } from "../site/stories.js";
import { setPartnersMax } from "../site/student-view.js";
import { Stage } from "../stage/stage.js";
import { PACE_NAMES } from "../stage/transport.js";
import { expose, startPage } from "./shell.js";

const data = startPage();
setPartnersMax(data.partnersMax);
migrateSettings();
followProfile();
const stage = new Stage();
const python = new Python(data.bundle, data.worker);
const session = new Session(python, stage);
const app = new App(data, stage, session);
const labScreen = new LabScreen(app);
const courseScreen = new CourseScreen(app, labScreen);

setLanguage(readSetting("language") ?? (navigator.language.startsWith("zh") ? "zh" : data.lang));
onLanguageChange(() => writeSetting("language", language()));
if (PACE_NAMES.includes(readSetting("pace"))) stage.player.setPace(readSetting("pace"));
stage.player.addEventListener("pace", () => writeSetting("pace", stage.player.pace));
app.start([new StoriesScreen(app), courseScreen, new LevelsScreen(app), new CodeScreen(app), labScreen]);
// Python starts in the background, but its download must not hold up a chapter's.
const chapterLoaded = courseScreen.opened.then(() => courseScreen.recordings.idle);
const started = chapterLoaded.then(() => session.queue(() => {}));

async function prepare() {
  await started;
  python.keepOffline().catch(console.info); // without it the site still works, only not offline
  await session.warmUp();
}

expose({
  app, stage, player: stage.player, session, recordings: courseScreen.recordings, opened: chapterLoaded, prepared: prepare().catch(console.info),
  get lab() {
    return courseScreen.lab.isOnStage ? courseScreen.lab : labScreen.lab;
  },
});
