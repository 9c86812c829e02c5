# Written by nebula.ha.cli
# shellcheck shell=bash
# The words come from --help, so they include those of the programs that nebula-ha runs.
_nebula_ha() {
    local word words command=("$1")
    [[ $3 == --output ]] && compopt -o default && return
    for word in "${COMP_WORDS[@]:1:COMP_CWORD-1}"; do
        [[ $word == -* ]] && break
        command+=("$word")
    done
    words=$(COLUMNS=500 "${command[@]}" --help 2>/dev/null | sed -zE 's/\n {5,}/ /g' |
        sed -nE '/\(internal\)$/d; s/^    ([a-z][a-z-]*).*/\1/p; s/^  (-., )?(--[a-z-]+).*/\2/p; /^  \{/s/[{},]/ /gp')
    mapfile -t COMPREPLY < <(compgen -W "$words" -- "$2")
}
complete -F _nebula_ha nebula-ha
