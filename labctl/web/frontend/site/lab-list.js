// The dialog "My labs".
/** @import {SavedLab} from "./saved-labs.js" */
import { button, closeDialog, el, openDialog } from "../core/dom.js";
import { t } from "../core/i18n.js";
import { isCopy } from "./attempts.js";
import { deleteLab, savedLabs, timeOf } from "./saved-labs.js";
import { storageNotice } from "./storage.js";
import { studentLine } from "./student-view.js";

/**
 * @param {object} screen
 * @param {(exercise: string) => string} screen.titleOf
 * @param {(saved: SavedLab | null) => unknown} screen.onChoose Null stands for a new lab.
 * @param {() => void} screen.onDelete
 */
export async function listLabs(screen) {
  /** @param {SavedLab | null} saved */
  const choose = (saved) => {
    if (saved && isCopy(saved) && !confirm(t("labs.copy.sure"))) return;
    closeDialog();
    screen.onChoose(saved);
  };
  /** @param {SavedLab} saved */
  const row = (saved) => {
    const when = new Date(timeOf(saved)).toLocaleString(document.documentElement.lang);
    let title = saved.attempt && screen.titleOf(saved.attempt);
    if (isCopy(saved)) title = t("labs.copy", { title });
    const question = title ? t("labs.delete.attempt", { title }) : t("labs.delete", { when });
    const remove = async () => {
      if (!confirm(question)) return;
      await deleteLab(saved);
      screen.onDelete();
      closeDialog();
      listLabs(screen);
    };
    return el("div", { class: "saved-lab" },
      button({}, () => choose(saved), el("b", {}, when), el("code", {}, title || saved.history.at(-1))),
      button({ "aria-label": question }, remove, "✕"));
  };
  const rows = [...await savedLabs(), ...await savedLabs("course")].map(row); // 0.5.0 stored the course's lab
  openDialog(t("labs"), studentLine(), ...rows, rows.length > 0 && storageNotice(), button({ id: "new-lab" }, () => choose(null), t("labs.new")));
}
