import { type Command, type ResolvedCommand, unknownName } from '../command.ts'
import { own } from '../../dsl/util/json.ts'

/** Each script passes the words before the cursor to `quorate completion words`, and falls back to file names. */
const scripts: Readonly<Record<string, string>> = {
  bash: `_quorate() {
  local line=\${COMP_LINE:0:COMP_POINT} words word
  read -ra words <<<"$line"
  [[ $line == *' ' ]] && words+=('')
  word=\${words[\${#words[@]}-1]}
  local IFS=$'\\n'
  COMPREPLY=($(quorate completion words -- "\${words[@]:1}" 2>/dev/null))
  # bash starts a new word after "=" and ":".
  local head=\${word%"\${word##*[=:]}"}
  COMPREPLY=("\${COMPREPLY[@]#"$head"}")
  [[ \${COMPREPLY[0]} == *= ]] && compopt -o nospace 2>/dev/null
  return 0
}
complete -o default -F _quorate quorate`,
  zsh: `_quorate() {
  local -a found
  found=(\${(f)"$(quorate completion words -- "\${(@)words[2,CURRENT]}" 2>/dev/null)"})
  (( $#found )) || { _files; return }
  compadd -S '' -- \${(M)found:#*=}
  compadd -- \${found:#*=}
}
compdef _quorate quorate`,
  fish: `function __quorate_complete
  set -l word (commandline -ct)
  set -l found (quorate completion words -- (commandline -opc)[2..] "$word" 2>/dev/null)
  if set -q found[1]
    printf '%s\\n' $found
  else
    __fish_complete_path "$word"
  end
end
complete -c quorate -f -a '(__quorate_complete)'`,
}

/** `all` returns all commands. */
export function completionCommand(all: () => readonly ResolvedCommand[]): Command {
  return {
    name: 'completion',
    usage: 'bash|zsh|fish',
    summary: 'print a completion script for commands, runbooks, clusters and runs',
    details: `Add one of these lines to your shell's startup file:

  source <(quorate completion bash)
  source <(quorate completion zsh)      # after compinit
  quorate completion fish | source`,
    positionals: { min: 1, max: 200 },
    async run({ positionals: [shell = '', ...words], print, terminal, environment }) {
      if (shell === 'words') {
        const { complete } = await import('../complete.ts')
        for (const word of await complete(words, all(), environment)) terminal.out(word)
        return
      }
      const script = own(scripts, shell)
      if (script === undefined) throw unknownName('shell', shell, Object.keys(scripts))
      print({ script }, script)
    },
  }
}
