// The exported page: one recording, with nothing to ask of a server.
import { blobOf, decompress } from "../core/bytes.js";
import { byId, el } from "../core/dom.js";
import { local, onLanguageChange, setLanguage, t } from "../core/i18n.js";
import { EventList } from "../stage/event-list.js";
import { Stage } from "../stage/stage.js";
import { syncAddress } from "./address.js";
import { expose, setTitle, startPage } from "./shell.js";

/** @param {string} packed */
const unpack = (packed) => decompress(blobOf(packed), "deflate").json();

const data = startPage();
const stage = new Stage();
const { player } = stage;
const events = new EventList(stage);
byId("main").append(stage.element, el("section", { id: "panel", "data-label": "story" }, events.element));
if (data.failure) {
  const [rule, ...details] = data.failure.split("\n");
  byId("main").before(el("section", { id: "failure", tabindex: 0, "data-label": "failure" }, el("b", {}, rule), details.join("\n")));
}
onLanguageChange(() => setTitle(data.title ? local(data.title) : t("title", data)));
setLanguage(data.lang);

stage.configure({
  transport: true,
  details: true,
  idleCaption: () => t("begin.why"),
  fetchView: async (view) => (view === "rows" ? data.rows : unpack(data.diagram)),
});
stage.load({ ...data, entries: await unpack(data.entries) });
stage.setSubject(data.subject);
player.seek(data.at);
syncAddress(player);
expose({ stage, player });
