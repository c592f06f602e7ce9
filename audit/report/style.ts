import { createHash } from 'node:crypto'

/**
 * The style sheet for the reports and the site. It is inlined in the page, and the content security policy allows it by
 * hash.
 */
export const style = `
:root{color-scheme:light dark;--page:#f6f7f9;--bg:#fff;--text:#171a21;--muted:#565e6c;--line:#dde1e7;--shade:#f1f3f6;--link:#2f4fc6;--tint:#e8edfc;
--good:#17623a;--bad:#ad1f1a;--warn:#7a4d00;--good-bg:#e2f5e9;--bad-bg:#fdeae8;--warn-bg:#fdf2d5;
--read:#9aa6b4;--change:#5877e0;--disrupt:#27408f;--wait:#c3ab74}
@media screen and (prefers-color-scheme:dark){:root{--page:#0f1218;--bg:#171b23;--text:#e6e9ef;--muted:#a3abb9;--line:#2e3542;--shade:#1f2530;--link:#9db4ff;--tint:#222c4d;
--good:#74d69a;--bad:#ff9a91;--warn:#f0c26e;--good-bg:#15301f;--bad-bg:#3b1b1a;--warn-bg:#362a10;
--read:#6b7683;--change:#6f8df0;--disrupt:#b9c9ff;--wait:#85713f}}

*{box-sizing:border-box}
html{font:14px/1.5 Inter,-apple-system,"Segoe UI",Roboto,"Noto Sans","Liberation Sans",sans-serif;background:var(--page);color:var(--text);-webkit-text-size-adjust:100%}
body{margin:0}
main{margin:0 auto;max-width:92rem;padding:1.6rem 2rem 4rem}
h1{font-size:1.7rem;line-height:1.25;margin:0;font-weight:650;overflow-wrap:anywhere}
h2{font-size:1.15rem;margin:1.6rem 0 .6rem;font-weight:650;overflow-wrap:anywhere}
h3{font-size:1rem;margin:1.1rem 0 .3rem;font-weight:600;overflow-wrap:anywhere}
p{margin:.4rem 0;max-width:90ch;overflow-wrap:anywhere}p:empty{margin:0}
ul,ol{margin:.35rem 0;padding-left:1.3rem}
li{margin:.15rem 0;overflow-wrap:anywhere}
a{color:var(--link);text-underline-offset:.15em}
:focus-visible{outline:2px solid var(--link);outline-offset:2px;border-radius:2px}
code,pre,.mono{font-family:ui-monospace,"DejaVu Sans Mono",Menlo,Consolas,monospace;font-size:.87em}
code{white-space:pre-wrap;overflow-wrap:anywhere;background:var(--shade);border-radius:4px;padding:.08em .3em}
pre{white-space:pre-wrap;overflow-wrap:anywhere;background:var(--shade);border:1px solid var(--line);border-radius:6px;margin:.4rem 0;padding:.5rem .7rem;overflow:clip;line-height:1.35}
pre.table{white-space:pre;overflow-x:auto}
dl{display:grid;grid-template-columns:minmax(7rem,max-content) 1fr;gap:.35rem 1.5rem;margin:.8rem 0}
@media (min-width:40.01rem){dl.row{grid-template-columns:10rem 1fr;margin:0;padding:.4rem 0;border-top:1px solid var(--line)}}
dt,dd{margin:0;min-width:0;overflow-wrap:anywhere}
dd p:first-child,dd ul:first-child{margin-top:0}
.muted,dt,.note,.aside,.under{color:var(--muted)}
.note,.aside{font-size:.92em}.aside{display:inline-block;margin-left:.5rem}
.under{font-weight:400;font-size:.86em;overflow-wrap:anywhere}
.lines,.exact{white-space:pre-wrap}
.lead{font-size:1.12rem}.state{font-weight:600}
.hidden,.skip:not(:focus){position:absolute;width:1px;height:1px;overflow:hidden;clip-path:inset(50%);white-space:nowrap}

header{display:flex;gap:.4rem;background:var(--bg)}
.brand{font-size:1.1rem;padding:.3rem 0 .3rem .7rem}
.brand::before{content:"";display:inline-block;width:.5em;height:.5em;margin-right:1.1em;border-radius:50%;background:var(--link);box-shadow:.62em 0 var(--link),.31em -.52em var(--read);vertical-align:-.12em}
header nav{display:flex;gap:.15rem}
header nav a{display:flex;gap:.5rem;justify-content:space-between;padding:.5rem .7rem;border-radius:6px;color:inherit;text-decoration:none;white-space:nowrap}
nav a:hover{background:var(--shade)}
nav a[aria-current],nav.pages a[aria-current]{background:var(--tint);color:var(--link);font-weight:600}
.count{background:var(--bad);color:var(--bg);border-radius:1em;padding:.1em .55em;font-size:.86em;font-weight:700}
header button{max-width:100%;overflow-wrap:anywhere}
@media screen and (min-width:60.01rem){body:has(>header){padding-left:14rem}
header{position:fixed;inset:0 auto 0 0;width:14rem;flex-direction:column;padding:1.3rem .7rem;border-right:1px solid var(--line);overflow-y:auto}
header nav{flex-direction:column;margin:.9rem 0 auto}}
@media (max-width:60rem){header{flex-wrap:wrap;justify-content:space-between;align-items:center;padding:.4rem .5rem;border-bottom:1px solid var(--line)}
header nav{order:1;width:100%;flex-wrap:wrap;gap:0}header nav a{padding:.35rem .55rem}main{padding:.9rem .8rem 3rem}h1{font-size:1.35rem}}
.title{display:flex;flex-wrap:wrap;gap:.2rem 1rem;justify-content:space-between;align-items:center;margin-bottom:.6rem}.title .actions{margin:0}
nav.pages{display:flex;flex-wrap:wrap;gap:.4rem;align-items:center;margin:.7rem 0}
nav.pages a{padding:.25rem .7rem;border:1px solid var(--line);border-radius:6px;background:var(--bg);color:inherit;text-decoration:none}

.good{color:var(--good);--tone:var(--good);--tone-bg:var(--good-bg)}
.bad{color:var(--bad);--tone:var(--bad);--tone-bg:var(--bad-bg)}
.warn{color:var(--warn);--tone:#dd9a0b;--tone-bg:var(--warn-bg)}
.stale{--good:var(--muted);--good-bg:var(--shade)}
.active{color:var(--link);--tone-bg:var(--tint)}
.badge{display:inline-block;padding:.08em .65em;border-radius:.9em;background:var(--tone-bg,var(--shade));box-shadow:inset 0 0 0 1px color-mix(in srgb,currentColor 22%,transparent);font-size:.92em;font-weight:600}td .badge{white-space:nowrap}
section,.card,.tile,main>.scroll,form>.scroll,main>div>.scroll{background:var(--bg);border:1px solid var(--line);border-radius:8px;padding:1rem 1.2rem;margin:1rem 0;min-width:0}
section>h2:first-child,.card h2{margin-top:0}
.beside{display:flex;flex-wrap:wrap;gap:0 2rem;align-items:start}.beside>*{flex:1 1 18rem}.beside>form{flex:2 1 30rem}
.card.ask{max-width:48rem}
.card.ask{border:2px solid #dd9a0b}.card.ask>p{font-size:1.08rem}
.card.ask>p.bad{font-weight:600;background:var(--bad-bg);border-left:4px solid;border-radius:0 6px 6px 0;padding:.35rem .6rem}
.box{color:inherit;border-left:4px solid var(--tone,var(--line));background:var(--tone-bg,var(--shade));border-radius:0 6px 6px 0;padding:.4rem .9rem;margin:.7rem 0}
.box h3{margin-top:.2rem}
.tiles,.grid{display:grid;grid-template-columns:repeat(auto-fit,minmax(13rem,1fr));gap:1rem;margin:1rem 0}
.grid{grid-template-columns:repeat(auto-fill,minmax(min(24rem,100%),1fr))}.grid>*{margin:0}
.tile{display:flex;flex-direction:column;margin:0;border-top:3px solid var(--tone,var(--line))}.tile a{white-space:nowrap}.tile strong{font-size:1.6rem;line-height:1.4}
.members{display:flex;flex-wrap:wrap;gap:.5rem;list-style:none;padding:0}
.members li{background:var(--bg);border:1px solid var(--line);border-radius:8px;padding:.5rem .8rem;flex:1 1 9rem;max-width:24rem}
.steps,.links{list-style:none;padding:0}.steps li{white-space:pre-wrap}.links li{margin:.5rem 0}
.links a,tbody th a{text-decoration:none;font-weight:600}.links a:hover,tbody th a:hover{text-decoration:underline}
summary{cursor:pointer;padding:.16rem 0}
details.step>summary,details.call>summary{list-style-position:outside;margin-left:1.1rem;overflow-wrap:anywhere}
details.step{border-bottom:1px solid var(--line)}
.in{margin:.2rem 0 .7rem 1.1rem}

.scroll{overflow-x:auto;max-width:100%}
table{border-collapse:collapse;width:100%;font-variant-numeric:tabular-nums}
caption{text-align:left;color:var(--muted);padding:0 0 .4rem;font-size:.92em}
th,td{text-align:left;vertical-align:baseline;padding:.5rem .6rem;border-bottom:1px solid var(--line);overflow-wrap:break-word}
th{font-weight:600}thead th{color:var(--muted);background:var(--shade);font-size:.9em;white-space:nowrap}
tbody tr:last-child>*{border-bottom:0}
.n{text-align:right}td.w,td.n,time{white-space:nowrap}td.name{min-width:6.5rem}table.wide tbody th{min-width:15rem}
td ul{list-style:none;margin:0;padding:0}td details{max-width:22rem}td .actions{margin:.3rem 0 0}td .actions button{min-height:2rem}
meter{display:block;width:100%;max-width:9rem;height:.7rem}

form.filter{display:grid;grid-template-columns:repeat(auto-fill,minmax(11rem,1fr));gap:.5rem .9rem;align-items:end;margin:.6rem 0 1rem}
label{display:block;font-size:.92em;color:var(--muted)}
input,select,button,a.button{font:inherit;color:var(--text);background:var(--bg);border:1px solid var(--read);border-radius:6px;padding:.3rem .6rem;width:100%;min-width:0;min-height:2.4rem}
input[type=checkbox]{width:1.15rem;height:1.15rem;min-height:0;margin:.1rem 0 0}
:user-invalid,[aria-invalid]{border-color:var(--bad)}
button,a.button{width:auto;cursor:pointer;padding:.3rem 1rem;font-weight:500;text-decoration:none;align-content:center}button:disabled{opacity:.6}
button:hover,a.button:hover{border-color:var(--link)}
button.main{background:var(--link);border-color:var(--link);color:var(--bg);font-weight:600}button.danger{color:var(--bad);border-color:var(--bad)}
.actions{display:flex;flex-wrap:wrap;gap:.6rem;align-items:center;margin:.6rem 0}
.field{max-width:46rem;margin:.9rem 0}.field>label,legend{color:inherit;font-weight:600;font-size:1em;margin-bottom:.2rem}.field .note{margin:.2rem 0}
.field>label::first-letter,legend::first-letter{text-transform:uppercase}
fieldset{border:0;padding:0;min-width:0}fieldset.choice{border:1px solid var(--line);border-radius:8px;padding:0 1rem;margin:.6rem 0}.choice>legend{padding:0 .4rem}
.field .option{display:inline-flex;gap:.4rem;align-items:center;min-height:2rem;margin-right:1rem;font-weight:400}
.pair{display:flex;flex-wrap:wrap;gap:.5rem}.pair>*{flex:1 1 14rem}

svg{display:block;overflow:visible}
svg.label{overflow:hidden}
svg text{font:11px system-ui,sans-serif;fill:var(--muted)}
.lane{display:grid;grid-template-columns:8rem 1fr;gap:.6rem;align-items:start;border-top:1px solid var(--line);padding:.25rem 1.4rem .25rem 0}
.lane>:first-child{overflow-wrap:anywhere;font-size:.92em}
.read{fill:var(--read)}.change{fill:var(--change)}.disrupt,.destroy{fill:var(--disrupt)}.waiting{fill:var(--wait)}
.wrong{stroke:var(--bad);stroke-width:1.5}
.hatch{stroke:var(--bad);stroke-width:3}
.hatchbg{fill:var(--bg)}
.rule{stroke:var(--line)}.break{stroke:var(--muted);stroke-dasharray:2 3}
.curve{stroke:var(--change);stroke-width:2.5}.curve.low{stroke:var(--bad)}
.zero{stroke:var(--warn);stroke-dasharray:5 3}
.dot{fill:var(--change)}.dot.low{fill:none;stroke:var(--bad);stroke-width:2}
.key{display:inline-block;vertical-align:-1px}
.keys{font-size:.92em;color:var(--muted);display:flex;flex-wrap:wrap;gap:.2rem 1.1rem}
svg.axis{margin:1rem 0 .4rem}svg.axis rect{shape-rendering:crispEdges}svg a:hover>*{fill:var(--disrupt)}

@media (max-width:40rem){dl{grid-template-columns:1fr;gap:0}dd{margin-bottom:.45rem}.lane{grid-template-columns:1fr;gap:.1rem}
section,.card,.tile{padding:.7rem .8rem}.tiles{gap:.5rem}input,select{font-size:16px}.actions button,a.button{min-height:44px;padding:.3rem .7rem}
table.cards thead{position:absolute;width:1px;height:1px;overflow:hidden;clip-path:inset(50%)}
table.cards,table.cards caption,table.cards tbody,table.cards tr,table.cards td,table.cards th{display:block;width:100%}
table.cards tr{border-top:1px solid var(--line);padding:.5rem 0}table.cards td,table.cards th{border:0;padding:.1rem 0;text-align:left}
table.cards.dense td{display:inline-block;width:auto;min-width:0;margin-right:.9rem;vertical-align:middle}
table.cards tr td:empty,svg .minor{display:none}
table.cards td[data-of]::before{content:attr(data-of) " ";color:var(--muted)}}
@media print{html{font-size:10.5pt;background:#fff}main,section{max-width:none;padding:0;border:0}header,nav.pages,form.filter{display:none}
details::details-content{content-visibility:visible;block-size:auto;overflow:visible}h2,h3,summary{break-after:avoid}tr,.box,.lane{break-inside:avoid}a{color:inherit}}
`

/** Returns the hash source for `style-src` or `script-src`. */
export const hashSource = (text: string): string =>
  `'sha256-${createHash('sha256').update(text).digest('base64')}'`

export const styleHash = hashSource(style)
