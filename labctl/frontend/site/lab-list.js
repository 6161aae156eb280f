// The dialog "My labs".
/** @import {SavedLab} from "./storage.js" */
import { button, closeDialog, el, openDialog } from "../core/dom.js";
import { t } from "../core/i18n.js";
import { deleteLab, savedLabs, storageNotice } from "./storage.js";

/** @param {(saved: SavedLab | null) => void} onChoose Null stands for a new lab. */
export async function listLabs(onChoose) {
  /** @param {SavedLab | null} saved */
  const choose = (saved) => {
    closeDialog();
    onChoose(saved);
  };
  /** @param {SavedLab} saved */
  const row = (saved) => {
    const when = new Date(saved.id).toLocaleString(document.documentElement.lang);
    const remove = async () => {
      if (!confirm(t("labs.delete", { when }))) return;
      await deleteLab(saved);
      closeDialog();
      listLabs(onChoose);
    };
    return el("div", { class: "saved-lab" },
      button({}, () => choose(saved), el("b", {}, when), el("code", {}, saved.exercise || saved.history.at(-1))),
      button({ "aria-label": t("labs.delete", { when }) }, remove, "✕"));
  };
  const rows = [...await savedLabs(), ...await savedLabs("course")].map(row); // 0.5.0 stored the course's lab
  openDialog(t("labs"), ...rows, rows.length > 0 && storageNotice(), button({ id: "new-lab" }, () => choose(null), t("labs.new")));
}
