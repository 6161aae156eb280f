// The form that downloads a solved level as a file for `labctl grade`.
/** @import {Level, Progress} from "./level-progress.js" */
/** @import {Session} from "./session.js" */
import { el } from "../core/dom.js";
import { t } from "../core/i18n.js";
import { download } from "./files.js";
import { partnersField, partnersOf } from "./partners.js";
import { rememberStudent, studentName } from "./student.js";

/**
 * It hands in the best attempt, with the help that was taken in any attempt.
 * @param {Session} session
 * @param {Level} level
 * @param {Progress} progress
 */
export function handInForm(session, level, progress) {
  const attributes = { type: "text", autocomplete: "name", required: true, pattern: ".*\\S.*", maxlength: 60 };
  const field = el("input", { id: "level-student", ...attributes, value: studentName() });
  const outcome = el("p", { role: "status" });
  /** @param {Event} event */
  const onsubmit = (event) => {
    event.preventDefault();
    const student = field.value.trim();
    const help = { hints: progress.hintsSeen(level), sawSolution: progress.sawSolution(level) };
    const body = { student, partners: partnersOf(level.id) ?? "", ...progress.bestAttempt(level), ...help };
    rememberStudent(student);
    session.queue(async (job) => {
      const { name, content, error } = await job.request("submit-level", body);
      if (!error) download(name, content);
      outcome.textContent = error ?? t("level.handed-in", { name });
      outcome.scrollIntoView({ block: "nearest" });
    });
  };
  return el("form", { class: "hand-in", onsubmit },
    el("label", {}, t("level.student"), field), partnersField("level-partners", level.id),
    el("button", { id: "level-submit" }, t("do.ex.submit")), outcome);
}
