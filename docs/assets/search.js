// Adjusts the messages that Material for MkDocs sends to its search worker.

const SETUP = 0;
const QUERY = 2;

/** Keep the pages in the reader's language. */
function inThisLanguage(index) {
  const chinese = document.documentElement.lang === "zh";
  const docs = index.docs.filter((doc) => doc.location.includes(".zh.html") === chinese);
  return { ...index, docs };
}

function repaired(query) {
  // A leading dash means "without", so a search for an option would be invalid.
  const withoutDashes = query.replace(/(^|\s)-+/g, "$1");
  // The worker ignores the last character when it splits Chinese into words.
  return withoutDashes.replace(/\p{sc=Han}+/gu, "$&〇");
}

const postMessage = Worker.prototype.postMessage;
Worker.prototype.postMessage = function (message) {
  if (message.type === SETUP) message = { ...message, data: inThisLanguage(message.data) };
  if (message.type === QUERY) message = { ...message, data: repaired(message.data) };
  postMessage.call(this, message);
};
