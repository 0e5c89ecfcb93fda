# Completes licet's command line in fish. `licet completion fish` prints this.
function __licet_complete
    set -l words (commandline -opc)
    set -l current (commandline -ct)
    set -l program $words[1]
    set -e words[1]
    set -l found ($program completion fish -- $words "$current" 2>/dev/null)
    if test "$found[1]" = :files
        set -l flag (string match -r -- '^-[^=]*=' "$current")
        for path in (__fish_complete_path (string replace -- "$flag" '' "$current"))
            echo "$flag$path"
        end
    else
        printf '%s\n' $found
    end
end
complete -c licet -f -a '(__licet_complete)'
