#pragma once
#include "host/cli/history/report/html.hpp"

namespace opshost::cli {

/// The whole style of a report: for phones first, for wide windows, dark rooms and paper.
inline constexpr Markup kReportStyle = R"(
:root { --text: #1b1f24; --faint: #59636e; --page: #fff; --box: #f6f8fa; --line: #d1d9e0;
  --good: #1a7f37; --bad: #c62828; --open: #9a6700; --already: #8c959f; --added: #dafbe1; --removed: #ffebe9; }
@media (prefers-color-scheme: dark) {
  :root { --text: #e6edf3; --faint: #9da7b1; --page: #0d1117; --box: #161b22; --line: #3d444d;
    --good: #4ac26b; --bad: #ff7b72; --open: #e3b341; --already: #7d8590; --added: #12341f; --removed: #4a1a1c; } }
* { box-sizing: border-box; }
body { margin: 0 auto; padding: 1rem; max-width: 70rem; color: var(--text); background: var(--page);
  font: 1rem/1.5 system-ui, sans-serif; overflow-wrap: anywhere; }
h1 { margin: 0 0 .25rem; font-size: 1.5rem; line-height: 1.25; }
h2 { margin: 2rem 0 .5rem; font-size: 1.15rem; }
p { margin: .25rem 0; }
a { color: inherit; }
b, span, code, td, p, summary, ins, del { unicode-bidi: isolate; }
code, pre { font: .85em/1.45 ui-monospace, monospace; }
pre { margin: .25rem 0 .5rem; padding: .5rem; max-height: 30rem; overflow: auto; white-space: pre-wrap;
  background: var(--box); border-radius: .4rem; }
.diff ins, .diff del { display: block; text-decoration: none; background: var(--added); }
.diff del { background: var(--removed); }
.note, .label { color: var(--faint); font-size: .85rem; }
.badge { display: inline-block; margin: .25rem 0; padding: .1rem .6rem; border-radius: 1rem; font-weight: 600;
  border: 2px solid currentColor; }
.good { color: var(--good); }
.bad, .trouble, .error { color: var(--bad); }
.wait { color: var(--open); }
.error { white-space: pre-wrap; }
.box { margin: 1rem 0; padding: .75rem 1rem; border-left: .3rem solid var(--bad); background: var(--box); }
.box.wait { border-color: var(--open); color: inherit; }
.box h2 { margin-top: 0; }
.command { display: block; margin: .25rem 0; padding: .4rem .6rem; border: 1px solid var(--line); border-radius: .4rem;
  user-select: all; }
.axis { display: flex; justify-content: space-between; color: var(--faint); font-size: .85rem; }
.lane { display: grid; grid-template-columns: 1fr auto; gap: 0 1rem; padding: .35rem 0; }
.lane svg { grid-column: 1 / -1; width: 100%; height: .8rem; background: var(--box); }
.host { font-weight: 600; }
.counts { font-size: .85rem; }
.counts .done, .counts .already, .counts .skipped { color: var(--faint); }
.counts .failed { color: var(--bad); }
.counts .open { color: var(--open); }
rect.done { fill: var(--good); }
rect.already, rect.skipped { fill: var(--already); }
rect.failed { fill: var(--bad); }
rect.open { fill: var(--open); }
rect.pause { fill: var(--line); }
ol { margin: 0; padding: 0; list-style: none; }
ol ol { margin-left: .4rem; padding-left: .8rem; border-left: 1px solid var(--line); }
summary { padding: .2rem 0; cursor: pointer; }
summary .note { white-space: nowrap; }
.state { display: inline-block; margin-right: .5rem; font-weight: 600; color: var(--good); }
.state.already, .state.skipped { color: var(--faint); }
.state.failed { color: var(--bad); }
.state.open { color: var(--open); }
li > details:not(.group) > :not(summary) { margin-left: 1rem; }
.change { margin: .4rem 0; }
dl { margin: 0; }
dt { margin-top: .6rem; font-weight: 600; white-space: pre-line; }
dd { margin: 0; }
dd > code { white-space: pre-wrap; }
footer { margin-top: 2rem; padding-top: .5rem; border-top: 1px solid var(--line); }
@media (min-width: 45rem) {
  .lane { grid-template-columns: 14rem 1fr 14rem; align-items: center; }
  .lane svg { grid-column: 2; grid-row: 1; }
  .counts { grid-column: 3; }
  .axis { margin: 0 15rem; }
  .state { min-width: 6rem; } }
@media print {
  :root { --text: #000; --faint: #444; --page: #fff; --box: #fff; --line: #999; }
  body { max-width: none; padding: 0; font-size: 10pt; }
  pre { max-height: none; border: 1px solid var(--line); }
  details::details-content { content-visibility: visible; block-size: auto; }
  .lane, .change, dt { break-inside: avoid; }
  h2, summary { break-after: avoid; } }
)";

}  // namespace opshost::cli
