# Completes licet's command line in bash. `licet completion bash` prints this.
_licet() {
    local word last=-1 words=()
    # Bash takes words apart at = and :, and gives what stands before the cursor.
    word=${COMP_WORDS[COMP_CWORD]}
    [[ $word == [=:]* ]] || word=$2
    for word in "${COMP_WORDS[@]:1:COMP_CWORD-1}" "$word"; do
        if [[ $last -ge 0 && ($word == [=:]* || ${words[last]} == *[=:]) ]]; then
            words[last]+=$word
        else
            words[++last]=$word
        fi
    done
    local before=${words[last]%"$2"}
    COMPREPLY=()
    while IFS= read -r word; do
        if [[ $word == :files ]]; then
            compopt -o default
        else
            COMPREPLY+=("${word#"$before"}")
        fi
    done < <("$1" completion bash -- "${words[@]}" 2>/dev/null)
}
complete -F _licet licet
