# The map of the levels in exercises/levels/.
- title:
    en: Saved writes
    zh: 已保存的写入
  levels:
  - two-of-three
  - next-leader
  - catch-up
  - crown-the-smallest
  - any-one-crash
- title:
    en: Writes without an answer
    zh: 没有答复的写入
  levels:
  - in-limbo
  - make-it-survive
  - make-it-vanish
  - longer-log-loses
  - blackout
- title:
    en: The network
    zh: 网络
  levels:
  - cut-off
  - stop-the-service
  - read-the-past
  - two-crowns
  - minority-report
- title:
    en: Disks and members
    zh: 磁盘与成员
  levels:
  - four-is-not-better
  - new-disks
  - amnesia
  - ship-of-theseus
- title:
    en: One rule is broken
    zh: 改坏一条规则
  levels:
  - half-a-majority
  - rounding-down
  - harmless-bug
  - figure-eight
  - empty-promise
- title:
    en: Half-broken networks
    zh: 半通不通的网络
  levels:
  - scissors
  - troublemaker
  - hearsay
  - full-house
  - hub
  - go-between
  - middle-seat
- title:
    en: Think ahead
    zh: 深谋远虑
  levels:
  - pass-the-crown
  - empty-throne
  - dark-horse
  - weakest-link
  - deja-vu
  - two-truths
- title:
    en: The final round
    zh: 最后一战
  levels:
  - clean-slate
  - last-word
  - runner-up
  - grand-coalition
