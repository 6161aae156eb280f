import assert from "node:assert/strict";
import { test } from "node:test";
import { flightsBetween } from "../../../../labctl/web/frontend/core/flights.js";
import { CLIENT, STORY, Timeline } from "../../../../labctl/web/frontend/core/timeline.js";
import { layoutOf } from "../../../../labctl/web/frontend/picture/layout.js";
import { revealPositions } from "../../../../labctl/web/frontend/site/reveal.js";

const timelineOf = (entries) => new Timeline({ voters: [1, 2, 3], observers: [], entries });

test("any position shows the scene that playing up to it gives", () => {
  const entries = Array.from({ length: 450 }, (_, index) => ({ ms: index, changes: { servers: { [index % 3]: { epoch: index } } } }));
  const timeline = timelineOf(entries);
  for (const position of [0, 1, 199, 200, 201, 449]) {
    assert.deepEqual(timeline.sceneAt(position), timelineOf(entries.slice(0, position)).latest);
  }
});

test("a refusal is shown from its position on, unless the request got a recorded receipt", () => {
  const timeline = timelineOf([{ ms: 0 }]);
  const before = timeline.latest;
  timeline.addRefusal({ label: "x=1", node: 1 });
  timeline.append([{ ms: 1 }, { ms: 2, changes: { receipts: [{ status: "unknown" }] } }]);
  timeline.addRefusal({ label: "x=2", node: 1 }, before);
  const statuses = [0, 1, 2, 3].map((position) => timeline.sceneAt(position).receipts.map(({ status }) => status));
  assert.deepEqual(statuses, [[], ["refused"], ["refused"], ["unknown"]]);
});

test("a forwarded request arrives leg by leg, and its proposal waits on the link", () => {
  const hop = (number, source, target) => ({ number, kind: "REQUEST", purpose: "client", source, target, sent: 1, arrived: 1 });
  const proposal = { number: 1, kind: "PROPOSAL", source: 2, target: 3, sent: 1, blocks: [{}] };
  const sessionProposal = { number: 2, kind: "PROPOSAL", source: 2, target: 1, sent: 1 };
  const timeline = timelineOf([{ ms: 0, messages: [hop(-1, CLIENT, 1), hop(-2, 1, 2), proposal, sessionProposal] }]);
  const flights = flightsBetween(timeline, 0, 1, STORY).map(({ outcome, leg }) => [outcome, leg]);
  assert.deepEqual(flights, [["arrives", 0], ["arrives", 1], ["waits", 0]]);
});

test("a message to server 0 is drawn, and one to an unknown receiver is not", () => {
  const messages = [0, null].map((target, number) => ({ number, kind: "DIFF", source: 2, target, sent: 1, blocks: [{}] }));
  const flights = flightsBetween(timelineOf([{ ms: 0, messages }]), 0, 1, STORY);
  assert.deepEqual(flights.map(({ message }) => message.target), [0]);
});

test("a terminal line appears with its event, and the conclusion at the end", () => {
  const narrated = (what) => ({ ms: 0, line: { node: 1, depth: 1, what: [what] } });
  const timeline = timelineOf([narrated("votes"), { ms: 0 }, narrated("leads"), { ms: 0 }]);
  assert.deepEqual(revealPositions(["plan", "n1 votes", "n1 leads", "quorum: yes"], timeline, 0), [0, 1, 3, 4]);
});

test("a row of the summary appears at its time", () => {
  const narrated = (ms, node) => ({ ms, line: { node, depth: 1, what: ["other words"] } });
  const timeline = timelineOf([narrated(500, 2), narrated(500, 1), narrated(703, 3), { ms: 710 }]);
  const rows = ["  t+0.00  n2     killed", "  t+0.00  n1 n3  LOOKING", "  t+0.20  n3     LEADING", "✓ quorum: yes"];
  assert.deepEqual(revealPositions(rows, timeline, 0), [1, 2, 3, 4]);
});

test("cards stay inside the picture and apart, on a phone and on a desktop, whatever the partition", () => {
  for (const [width, height] of [[376, 350], [980, 560]]) {
    for (let count = 1; count <= 9; count++) {
      const sids = Array.from({ length: count }, (_, index) => index + 1);
      const halves = sids.slice(1).map((sid) => [sids.slice(0, sid - 1), sids.slice(sid - 1)]);
      for (const sides of [[], ...halves, sids.map((sid) => [sid])]) {
        const boxes = [...layoutOf(width, height, sids, sides).boxes.values()];
        const where = `${count} at ${width}: ${sides.join(" / ")}`;
        for (const [index, box] of boxes.entries()) {
          assert.ok(box.x >= box.width / 2 && box.x + box.width / 2 <= width, where);
          assert.ok(box.y >= box.height / 2 && box.y + box.height / 2 <= height, where);
          const overlaps = (other) => 2 * Math.abs(box.x - other.x) < box.width + other.width && 2 * Math.abs(box.y - other.y) < box.height + other.height;
          assert.ok(!boxes.slice(index + 1).some(overlaps), where);
        }
      }
    }
  }
});
