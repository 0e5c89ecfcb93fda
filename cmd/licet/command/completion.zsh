#compdef licet
# Completes licet's command line in zsh. `licet completion zsh` prints this.
_licet() {
    local -a found
    found=("${(@f)$("${words[1]}" completion zsh -- "${(@Q)words[2,CURRENT-1]}" "$PREFIX" 2>/dev/null)}")
    if [[ ${found[1]} == :files ]]; then
        compset -P '-*='
        _files
    elif [[ -n ${found[1]} ]]; then
        _describe licet found
    fi
}
if [[ ${funcstack[1]} == _licet ]]; then
    _licet "$@"
else
    compdef _licet licet
fi
