# Print an optspec for argparse to handle cmd's options that are independent of any subcommand.
function __fish_provender_global_optspecs
    string join \n C/chdir= config= tool= offline q/quiet v/verbose format= json color= no-progress h/help V/version
end

function __fish_provender_needs_command
    # Figure out if the current invocation already has a command.
    set -l cmd (commandline -opc)
    set -e cmd[1]
    argparse -s (__fish_provender_global_optspecs) -- $cmd 2>/dev/null
    or return
    if set -q argv[1]
        # Also print the command, so this can be used to figure out what it is.
        echo $argv[1]
        return 1
    end
    return 0
end

function __fish_provender_using_subcommand
    set -l cmd (__fish_provender_needs_command)
    test -z "$cmd"
    and return 1
    contains -- $cmd[1] $argv
end

complete -c provender -n "__fish_provender_needs_command" -s C -l chdir -d 'Run as if `provender` was started in DIR (the root module)' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_needs_command" -l config -d 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]' -r -F
complete -c provender -n "__fish_provender_needs_command" -l tool -d 'Tool to act for' -r -f -a "terraform\t'Terraform'
tofu\t'OpenTofu'
both\t'One mirror for both (only for `mirror`)'"
complete -c provender -n "__fish_provender_needs_command" -l format -d 'Format of the result on stdout' -r -f -a "text\t'Text for people'
json\t'One JSON document, even if the command fails'"
complete -c provender -n "__fish_provender_needs_command" -l color -d 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)' -r -f -a "auto\t'When writing to a terminal'
always\t'Always'
never\t'Never'"
complete -c provender -n "__fish_provender_needs_command" -l offline -d 'Do not use the network'
complete -c provender -n "__fish_provender_needs_command" -s q -l quiet -d 'Print only errors and requested output, such as the list of `versions`'
complete -c provender -n "__fish_provender_needs_command" -s v -l verbose -d 'Print decisions and requests; use twice to add headers (never secrets)'
complete -c provender -n "__fish_provender_needs_command" -l json -d 'Short for `--format json`'
complete -c provender -n "__fish_provender_needs_command" -l no-progress -d 'Do not show progress bars'
complete -c provender -n "__fish_provender_needs_command" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c provender -n "__fish_provender_needs_command" -s V -l version -d 'Print version'
complete -c provender -n "__fish_provender_needs_command" -f -a "install" -d 'Install providers and modules, as `terraform init` does'
complete -c provender -n "__fish_provender_needs_command" -f -a "lock" -d 'Lock providers, for several platforms at once, and modules'
complete -c provender -n "__fish_provender_needs_command" -f -a "verify" -d 'Verify lock files and installed packages'
complete -c provender -n "__fish_provender_needs_command" -f -a "mirror" -d 'Add providers and modules to a mirror'
complete -c provender -n "__fish_provender_needs_command" -f -a "login" -d 'Log in to a registry, also for `terraform` and `tofu`'
complete -c provender -n "__fish_provender_needs_command" -f -a "check" -d 'Check the lock files of a pull request'
complete -c provender -n "__fish_provender_needs_command" -f -a "upgrade" -d 'Upgrade the versions in the configuration, and lock them'
complete -c provender -n "__fish_provender_needs_command" -f -a "exec" -d 'Run a command whose `terraform init` uses `provender`'
complete -c provender -n "__fish_provender_needs_command" -f -a "outdated" -d 'Show which providers and modules have newer versions'
complete -c provender -n "__fish_provender_needs_command" -f -a "diff" -d 'Show which locked packages differ between git revisions'
complete -c provender -n "__fish_provender_needs_command" -f -a "tree" -d 'Show the modules and providers of a root module as a tree'
complete -c provender -n "__fish_provender_needs_command" -f -a "list" -d 'List locked and installed packages, or print an SBOM'
complete -c provender -n "__fish_provender_needs_command" -f -a "serve" -d 'Serve a mirror to unmodified `terraform`, `tofu` and `git`'
complete -c provender -n "__fish_provender_needs_command" -f -a "publish" -d 'Publish your own module or provider'
complete -c provender -n "__fish_provender_needs_command" -f -a "logout" -d 'Remove the stored token of a host'
complete -c provender -n "__fish_provender_needs_command" -f -a "auth" -d 'Manage credentials: `status`, `token`, `install-helper`'
complete -c provender -n "__fish_provender_needs_command" -f -a "versions" -d 'List the available versions of a provider, module or repository'
complete -c provender -n "__fish_provender_needs_command" -f -a "explain" -d 'Show where a provider would be downloaded from, and why'
complete -c provender -n "__fish_provender_needs_command" -f -a "cache" -d 'Manage the cache: `info`, `dir`, `verify`, `gc`, `clean`'
complete -c provender -n "__fish_provender_needs_command" -f -a "completions" -d 'Print the completion script for a shell'
complete -c provender -n "__fish_provender_needs_command" -f -a "man" -d 'Print the manual page, or write all pages into a directory'
complete -c provender -n "__fish_provender_needs_command" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c provender -n "__fish_provender_using_subcommand install" -l dir -d 'Target directory; required with addresses' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand install" -l platform -d 'Platform to install, e.g. `linux_amd64` [default: the current one]' -r
complete -c provender -n "__fish_provender_using_subcommand install" -l root -d 'Use the root module in DIR, or if it is none, all below it; repeatable' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand install" -l exclude -d 'In a search, skip directories that match GLOB, e.g. `examples,modules/*`; repeatable' -r
complete -c provender -n "__fish_provender_using_subcommand install" -l mirror -d 'Take providers and modules from this mirror [default: `PROVENDER_MIRROR`, or else `mirror` in the project file]' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand install" -l var -d 'Set a variable that is used in module sources; repeatable' -r
complete -c provender -n "__fish_provender_using_subcommand install" -l var-file -d 'File with values of variables, like `terraform.tfvars`; repeatable' -r -F
complete -c provender -n "__fish_provender_using_subcommand install" -l allow-env -d 'Let module sources and Terragrunt units read this environment variable' -r
complete -c provender -n "__fish_provender_using_subcommand install" -l min-age -d 'Only choose releases at least this old, e.g. `7d` or `12h`' -r
complete -c provender -n "__fish_provender_using_subcommand install" -s j -l jobs -d 'Packages to download or check at the same time [default: 24]' -r
complete -c provender -n "__fish_provender_using_subcommand install" -l cache-dir -d 'Directory of the package cache (or `PROVENDER_CACHE_DIR`) [default: `provender` in the user\'s cache directory]' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand install" -l link-mode -d 'How to install providers from the cache (or `PROVENDER_LINK_MODE`) [default: auto]' -r
complete -c provender -n "__fish_provender_using_subcommand install" -l ca-file -d 'Trust these CA certificates besides the system\'s; repeatable' -r -F
complete -c provender -n "__fish_provender_using_subcommand install" -l client-cert -d 'Certificate for servers that ask for one; needs `--client-key`' -r -F
complete -c provender -n "__fish_provender_using_subcommand install" -l client-key -d 'Private key of `--client-cert`, unencrypted' -r -F
complete -c provender -n "__fish_provender_using_subcommand install" -l allow-host -d 'Use your credentials and network for HOST or HOST/PATH, even if a third party links to it; repeatable' -r
complete -c provender -n "__fish_provender_using_subcommand install" -l expired-keys -d 'How to treat signatures made by expired keys [default: as in Terraform or OpenTofu]' -r -f -a "accept\t'Accept the signatures'
warn\t'Accept the signatures with a warning'
reject\t'Reject the signatures'"
complete -c provender -n "__fish_provender_using_subcommand install" -s C -l chdir -d 'Run as if `provender` was started in DIR (the root module)' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand install" -l config -d 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]' -r -F
complete -c provender -n "__fish_provender_using_subcommand install" -l tool -d 'Tool to act for' -r -f -a "terraform\t'Terraform'
tofu\t'OpenTofu'
both\t'One mirror for both (only for `mirror`)'"
complete -c provender -n "__fish_provender_using_subcommand install" -l format -d 'Format of the result on stdout' -r -f -a "text\t'Text for people'
json\t'One JSON document, even if the command fails'"
complete -c provender -n "__fish_provender_using_subcommand install" -l color -d 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)' -r -f -a "auto\t'When writing to a terminal'
always\t'Always'
never\t'Never'"
complete -c provender -n "__fish_provender_using_subcommand install" -l upgrade -d 'Select the newest versions that the constraints allow, instead of the locked ones'
complete -c provender -n "__fish_provender_using_subcommand install" -l locked -d 'Install only what is locked, or fail (exit code 11); write no lock file'
complete -c provender -n "__fish_provender_using_subcommand install" -l check -d 'Like `--dry-run`, but exit with 11 if anything would change'
complete -c provender -n "__fish_provender_using_subcommand install" -s r -l recursive -d 'Use all root modules in this directory and below'
complete -c provender -n "__fish_provender_using_subcommand install" -l no-recursive -d 'Use only the root module in `--chdir`, even if the project file has `recursive = true`'
complete -c provender -n "__fish_provender_using_subcommand install" -l no-mirror -d 'Ignore a configured mirror (or `PROVENDER_NO_MIRROR=1`)'
complete -c provender -n "__fish_provender_using_subcommand install" -l providers-only -d 'Install only providers, using the modules that are already installed'
complete -c provender -n "__fish_provender_using_subcommand install" -l modules-only -d 'Install only modules, leaving providers and their lock file alone'
complete -c provender -n "__fish_provender_using_subcommand install" -l dry-run -d 'List the packages to download and install'
complete -c provender -n "__fish_provender_using_subcommand install" -l no-cache -d 'Do not read or write the package cache'
complete -c provender -n "__fish_provender_using_subcommand install" -l trust-filenames -d 'Accept archives with unusual file names'
complete -c provender -n "__fish_provender_using_subcommand install" -l offline -d 'Do not use the network'
complete -c provender -n "__fish_provender_using_subcommand install" -s q -l quiet -d 'Print only errors and requested output, such as the list of `versions`'
complete -c provender -n "__fish_provender_using_subcommand install" -s v -l verbose -d 'Print decisions and requests; use twice to add headers (never secrets)'
complete -c provender -n "__fish_provender_using_subcommand install" -l json -d 'Short for `--format json`'
complete -c provender -n "__fish_provender_using_subcommand install" -l no-progress -d 'Do not show progress bars'
complete -c provender -n "__fish_provender_using_subcommand install" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c provender -n "__fish_provender_using_subcommand lock" -l platform -d 'Platforms, e.g. `linux_amd64,darwin_arm64`; repeatable [default: those of the project file, or else the current one]' -r
complete -c provender -n "__fish_provender_using_subcommand lock" -l test-directory -d 'Directory with the tests of each root module, like `-test-directory` of `init` [default: `tests`]' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand lock" -l oci-mirror -d 'The `-oci-mirror` of `providers lock`' -r
complete -c provender -n "__fish_provender_using_subcommand lock" -l root -d 'Use the root module in DIR, or if it is none, all below it; repeatable' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand lock" -l exclude -d 'In a search, skip directories that match GLOB, e.g. `examples,modules/*`; repeatable' -r
complete -c provender -n "__fish_provender_using_subcommand lock" -l mirror -d 'Take providers and modules from this mirror [default: `PROVENDER_MIRROR`, or else `mirror` in the project file]' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand lock" -l var -d 'Set a variable that is used in module sources; repeatable' -r
complete -c provender -n "__fish_provender_using_subcommand lock" -l var-file -d 'File with values of variables, like `terraform.tfvars`; repeatable' -r -F
complete -c provender -n "__fish_provender_using_subcommand lock" -l allow-env -d 'Let module sources and Terragrunt units read this environment variable' -r
complete -c provender -n "__fish_provender_using_subcommand lock" -l format -d 'Format of the result on stdout' -r -f -a "text\t'Text for people'
json\t'One JSON document, even if the command fails'
markdown\t'A description for a pull request'"
complete -c provender -n "__fish_provender_using_subcommand lock" -l min-age -d 'Only choose releases at least this old, e.g. `7d` or `12h`' -r
complete -c provender -n "__fish_provender_using_subcommand lock" -s j -l jobs -d 'Packages to download or check at the same time [default: 24]' -r
complete -c provender -n "__fish_provender_using_subcommand lock" -l cache-dir -d 'Directory of the package cache (or `PROVENDER_CACHE_DIR`) [default: `provender` in the user\'s cache directory]' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand lock" -l ca-file -d 'Trust these CA certificates besides the system\'s; repeatable' -r -F
complete -c provender -n "__fish_provender_using_subcommand lock" -l client-cert -d 'Certificate for servers that ask for one; needs `--client-key`' -r -F
complete -c provender -n "__fish_provender_using_subcommand lock" -l client-key -d 'Private key of `--client-cert`, unencrypted' -r -F
complete -c provender -n "__fish_provender_using_subcommand lock" -l allow-host -d 'Use your credentials and network for HOST or HOST/PATH, even if a third party links to it; repeatable' -r
complete -c provender -n "__fish_provender_using_subcommand lock" -l expired-keys -d 'How to treat signatures made by expired keys [default: as in Terraform or OpenTofu]' -r -f -a "accept\t'Accept the signatures'
warn\t'Accept the signatures with a warning'
reject\t'Reject the signatures'"
complete -c provender -n "__fish_provender_using_subcommand lock" -s C -l chdir -d 'Run as if `provender` was started in DIR (the root module)' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand lock" -l config -d 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]' -r -F
complete -c provender -n "__fish_provender_using_subcommand lock" -l tool -d 'Tool to act for' -r -f -a "terraform\t'Terraform'
tofu\t'OpenTofu'
both\t'One mirror for both (only for `mirror`)'"
complete -c provender -n "__fish_provender_using_subcommand lock" -l color -d 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)' -r -f -a "auto\t'When writing to a terminal'
always\t'Always'
never\t'Never'"
complete -c provender -n "__fish_provender_using_subcommand lock" -l upgrade -d 'Select the newest versions that the constraints allow, instead of the locked ones'
complete -c provender -n "__fish_provender_using_subcommand lock" -l allow-downgrade -d 'Let a provider or a module go back to an older version, if no other is allowed and available'
complete -c provender -n "__fish_provender_using_subcommand lock" -l prune -d 'Remove unused providers, even if a backend\'s state or another workspace may need them'
complete -c provender -n "__fish_provender_using_subcommand lock" -l like-tool -d 'Set for `providers lock`, which follows the rules of the tools\' command'
complete -c provender -n "__fish_provender_using_subcommand lock" -l dry-run -d 'Show what would change, and change nothing'
complete -c provender -n "__fish_provender_using_subcommand lock" -s r -l recursive -d 'Use all root modules in this directory and below'
complete -c provender -n "__fish_provender_using_subcommand lock" -l no-recursive -d 'Use only the root module in `--chdir`, even if the project file has `recursive = true`'
complete -c provender -n "__fish_provender_using_subcommand lock" -l no-mirror -d 'Ignore a configured mirror (or `PROVENDER_NO_MIRROR=1`)'
complete -c provender -n "__fish_provender_using_subcommand lock" -l providers-only -d 'Lock only providers, using the modules that are already installed'
complete -c provender -n "__fish_provender_using_subcommand lock" -l modules-only -d 'Lock only modules, leaving the providers\' lock file alone'
complete -c provender -n "__fish_provender_using_subcommand lock" -l check -d 'Write nothing, and exit with 11 if a lock file is out of date'
complete -c provender -n "__fish_provender_using_subcommand lock" -l no-cache -d 'Do not read or write the package cache'
complete -c provender -n "__fish_provender_using_subcommand lock" -l trust-filenames -d 'Accept archives with unusual file names'
complete -c provender -n "__fish_provender_using_subcommand lock" -l offline -d 'Do not use the network'
complete -c provender -n "__fish_provender_using_subcommand lock" -s q -l quiet -d 'Print only errors and requested output, such as the list of `versions`'
complete -c provender -n "__fish_provender_using_subcommand lock" -s v -l verbose -d 'Print decisions and requests; use twice to add headers (never secrets)'
complete -c provender -n "__fish_provender_using_subcommand lock" -l json -d 'Short for `--format json`'
complete -c provender -n "__fish_provender_using_subcommand lock" -l no-progress -d 'Do not show progress bars'
complete -c provender -n "__fish_provender_using_subcommand lock" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c provender -n "__fish_provender_using_subcommand verify" -l lock -d 'With `--registry`, verify this lock file instead of a root module\'s; takes several files' -r -F
complete -c provender -n "__fish_provender_using_subcommand verify" -l root -d 'Use the root module in DIR, or if it is none, all below it; repeatable' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand verify" -l exclude -d 'In a search, skip directories that match GLOB, e.g. `examples,modules/*`; repeatable' -r
complete -c provender -n "__fish_provender_using_subcommand verify" -l mirror -d 'Take providers and modules from this mirror [default: `PROVENDER_MIRROR`, or else `mirror` in the project file]' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand verify" -l var -d 'Set a variable that is used in module sources; repeatable' -r
complete -c provender -n "__fish_provender_using_subcommand verify" -l var-file -d 'File with values of variables, like `terraform.tfvars`; repeatable' -r -F
complete -c provender -n "__fish_provender_using_subcommand verify" -l allow-env -d 'Let module sources and Terragrunt units read this environment variable' -r
complete -c provender -n "__fish_provender_using_subcommand verify" -l platform -d 'Platforms, e.g. `linux_amd64,darwin_arm64`; repeatable [default: the current one, or for `--registry` those of the project file]' -r
complete -c provender -n "__fish_provender_using_subcommand verify" -l min-age -d 'Only choose releases at least this old, e.g. `7d` or `12h`' -r
complete -c provender -n "__fish_provender_using_subcommand verify" -s j -l jobs -d 'Packages to download or check at the same time [default: 24]' -r
complete -c provender -n "__fish_provender_using_subcommand verify" -l cache-dir -d 'Directory of the package cache (or `PROVENDER_CACHE_DIR`) [default: `provender` in the user\'s cache directory]' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand verify" -l link-mode -d 'How to install providers from the cache (or `PROVENDER_LINK_MODE`) [default: auto]' -r
complete -c provender -n "__fish_provender_using_subcommand verify" -l ca-file -d 'Trust these CA certificates besides the system\'s; repeatable' -r -F
complete -c provender -n "__fish_provender_using_subcommand verify" -l client-cert -d 'Certificate for servers that ask for one; needs `--client-key`' -r -F
complete -c provender -n "__fish_provender_using_subcommand verify" -l client-key -d 'Private key of `--client-cert`, unencrypted' -r -F
complete -c provender -n "__fish_provender_using_subcommand verify" -l allow-host -d 'Use your credentials and network for HOST or HOST/PATH, even if a third party links to it; repeatable' -r
complete -c provender -n "__fish_provender_using_subcommand verify" -l expired-keys -d 'How to treat signatures made by expired keys [default: as in Terraform or OpenTofu]' -r -f -a "accept\t'Accept the signatures'
warn\t'Accept the signatures with a warning'
reject\t'Reject the signatures'"
complete -c provender -n "__fish_provender_using_subcommand verify" -s C -l chdir -d 'Run as if `provender` was started in DIR (the root module)' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand verify" -l config -d 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]' -r -F
complete -c provender -n "__fish_provender_using_subcommand verify" -l tool -d 'Tool to act for' -r -f -a "terraform\t'Terraform'
tofu\t'OpenTofu'
both\t'One mirror for both (only for `mirror`)'"
complete -c provender -n "__fish_provender_using_subcommand verify" -l format -d 'Format of the result on stdout' -r -f -a "text\t'Text for people'
json\t'One JSON document, even if the command fails'"
complete -c provender -n "__fish_provender_using_subcommand verify" -l color -d 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)' -r -f -a "auto\t'When writing to a terminal'
always\t'Always'
never\t'Never'"
complete -c provender -n "__fish_provender_using_subcommand verify" -l registry -d 'Check that every locked hash belongs to a published package; use this for pull requests'
complete -c provender -n "__fish_provender_using_subcommand verify" -s r -l recursive -d 'Use all root modules in this directory and below'
complete -c provender -n "__fish_provender_using_subcommand verify" -l no-recursive -d 'Use only the root module in `--chdir`, even if the project file has `recursive = true`'
complete -c provender -n "__fish_provender_using_subcommand verify" -l no-mirror -d 'Ignore a configured mirror (or `PROVENDER_NO_MIRROR=1`)'
complete -c provender -n "__fish_provender_using_subcommand verify" -l fix -d 'Repair problems if possible, then verify again; lock files are never changed'
complete -c provender -n "__fish_provender_using_subcommand verify" -l no-cache -d 'Do not read or write the package cache'
complete -c provender -n "__fish_provender_using_subcommand verify" -l trust-filenames -d 'Accept archives with unusual file names'
complete -c provender -n "__fish_provender_using_subcommand verify" -l offline -d 'Do not use the network'
complete -c provender -n "__fish_provender_using_subcommand verify" -s q -l quiet -d 'Print only errors and requested output, such as the list of `versions`'
complete -c provender -n "__fish_provender_using_subcommand verify" -s v -l verbose -d 'Print decisions and requests; use twice to add headers (never secrets)'
complete -c provender -n "__fish_provender_using_subcommand verify" -l json -d 'Short for `--format json`'
complete -c provender -n "__fish_provender_using_subcommand verify" -l no-progress -d 'Do not show progress bars'
complete -c provender -n "__fish_provender_using_subcommand verify" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c provender -n "__fish_provender_using_subcommand mirror; and not __fish_seen_subcommand_from list verify prune delete copy export import receipt settings" -l to -l mirror -d 'Mirror to add to: a directory, created if it does not exist, a bucket such as `s3://BUCKET/PREFIX`, or `oci://REGISTRY/PREFIX` [default: `PROVENDER_MIRROR`, or `mirror` in the project file]' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand mirror; and not __fish_seen_subcommand_from list verify prune delete copy export import receipt settings" -l keys -d 'File with the signing keys of providers; new providers are added' -r -F
complete -c provender -n "__fish_provender_using_subcommand mirror; and not __fish_seen_subcommand_from list verify prune delete copy export import receipt settings" -l root -d 'Mirror the dependencies of these root modules, at their locked versions' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand mirror; and not __fish_seen_subcommand_from list verify prune delete copy export import receipt settings" -l lock -d 'Mirror exactly the providers in these lock files, but no modules' -r -F
complete -c provender -n "__fish_provender_using_subcommand mirror; and not __fish_seen_subcommand_from list verify prune delete copy export import receipt settings" -l exclude -d 'With `--recursive`, skip directories that match GLOB; repeatable' -r
complete -c provender -n "__fish_provender_using_subcommand mirror; and not __fish_seen_subcommand_from list verify prune delete copy export import receipt settings" -l platform -d 'Platforms, e.g. `linux_amd64,darwin_arm64`, or `all` for every published one; repeatable [default: those of the project file, or else those that the mirror already has, or else the current one]' -r
complete -c provender -n "__fish_provender_using_subcommand mirror; and not __fish_seen_subcommand_from list verify prune delete copy export import receipt settings" -l var -d 'Set a variable that is used in module sources; repeatable' -r
complete -c provender -n "__fish_provender_using_subcommand mirror; and not __fish_seen_subcommand_from list verify prune delete copy export import receipt settings" -l var-file -d 'File with values of variables, like `terraform.tfvars`; repeatable' -r -F
complete -c provender -n "__fish_provender_using_subcommand mirror; and not __fish_seen_subcommand_from list verify prune delete copy export import receipt settings" -l allow-env -d 'Let module sources and Terragrunt units read this environment variable' -r
complete -c provender -n "__fish_provender_using_subcommand mirror; and not __fish_seen_subcommand_from list verify prune delete copy export import receipt settings" -l latest -d 'Mirror the N newest matching versions, in addition to the locked ones [default: 1]' -r
complete -c provender -n "__fish_provender_using_subcommand mirror; and not __fish_seen_subcommand_from list verify prune delete copy export import receipt settings" -l from -d 'Take provider packages from this mirror instead of their registries' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand mirror; and not __fish_seen_subcommand_from list verify prune delete copy export import receipt settings" -l lock-file -d 'Set for `providers mirror`: whether lock files must match, or are ignored' -r -f -a "true\t''
false\t''"
complete -c provender -n "__fish_provender_using_subcommand mirror; and not __fish_seen_subcommand_from list verify prune delete copy export import receipt settings" -l min-age -d 'Only choose releases at least this old, e.g. `7d` or `12h`' -r
complete -c provender -n "__fish_provender_using_subcommand mirror; and not __fish_seen_subcommand_from list verify prune delete copy export import receipt settings" -s j -l jobs -d 'Packages to download or check at the same time [default: 24]' -r
complete -c provender -n "__fish_provender_using_subcommand mirror; and not __fish_seen_subcommand_from list verify prune delete copy export import receipt settings" -l cache-dir -d 'Directory of the package cache (or `PROVENDER_CACHE_DIR`) [default: `provender` in the user\'s cache directory]' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand mirror; and not __fish_seen_subcommand_from list verify prune delete copy export import receipt settings" -l ca-file -d 'Trust these CA certificates besides the system\'s; repeatable' -r -F
complete -c provender -n "__fish_provender_using_subcommand mirror; and not __fish_seen_subcommand_from list verify prune delete copy export import receipt settings" -l client-cert -d 'Certificate for servers that ask for one; needs `--client-key`' -r -F
complete -c provender -n "__fish_provender_using_subcommand mirror; and not __fish_seen_subcommand_from list verify prune delete copy export import receipt settings" -l client-key -d 'Private key of `--client-cert`, unencrypted' -r -F
complete -c provender -n "__fish_provender_using_subcommand mirror; and not __fish_seen_subcommand_from list verify prune delete copy export import receipt settings" -l allow-host -d 'Use your credentials and network for HOST or HOST/PATH, even if a third party links to it; repeatable' -r
complete -c provender -n "__fish_provender_using_subcommand mirror; and not __fish_seen_subcommand_from list verify prune delete copy export import receipt settings" -l expired-keys -d 'How to treat signatures made by expired keys [default: as in Terraform or OpenTofu]' -r -f -a "accept\t'Accept the signatures'
warn\t'Accept the signatures with a warning'
reject\t'Reject the signatures'"
complete -c provender -n "__fish_provender_using_subcommand mirror; and not __fish_seen_subcommand_from list verify prune delete copy export import receipt settings" -s C -l chdir -d 'Run as if `provender` was started in DIR (the root module)' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand mirror; and not __fish_seen_subcommand_from list verify prune delete copy export import receipt settings" -l config -d 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]' -r -F
complete -c provender -n "__fish_provender_using_subcommand mirror; and not __fish_seen_subcommand_from list verify prune delete copy export import receipt settings" -l tool -d 'Tool to act for' -r -f -a "terraform\t'Terraform'
tofu\t'OpenTofu'
both\t'One mirror for both (only for `mirror`)'"
complete -c provender -n "__fish_provender_using_subcommand mirror; and not __fish_seen_subcommand_from list verify prune delete copy export import receipt settings" -l format -d 'Format of the result on stdout' -r -f -a "text\t'Text for people'
json\t'One JSON document, even if the command fails'"
complete -c provender -n "__fish_provender_using_subcommand mirror; and not __fish_seen_subcommand_from list verify prune delete copy export import receipt settings" -l color -d 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)' -r -f -a "auto\t'When writing to a terminal'
always\t'Always'
never\t'Never'"
complete -c provender -n "__fish_provender_using_subcommand mirror; and not __fish_seen_subcommand_from list verify prune delete copy export import receipt settings" -l require-signature -d 'Refuse packages that have only checksums and no signature'
complete -c provender -n "__fish_provender_using_subcommand mirror; and not __fish_seen_subcommand_from list verify prune delete copy export import receipt settings" -l accept-new-keys -d 'Accept packages signed by a key that has not signed the provider before'
complete -c provender -n "__fish_provender_using_subcommand mirror; and not __fish_seen_subcommand_from list verify prune delete copy export import receipt settings" -l replace -d 'Accept releases and tags that differ from those in the mirror'
complete -c provender -n "__fish_provender_using_subcommand mirror; and not __fish_seen_subcommand_from list verify prune delete copy export import receipt settings" -l dry-run -d 'Show what would change, and change nothing'
complete -c provender -n "__fish_provender_using_subcommand mirror; and not __fish_seen_subcommand_from list verify prune delete copy export import receipt settings" -l check -d 'Like `--dry-run`, but exit with 11 if anything would change'
complete -c provender -n "__fish_provender_using_subcommand mirror; and not __fish_seen_subcommand_from list verify prune delete copy export import receipt settings" -s r -l recursive -d 'Mirror the dependencies of the project file and all root modules'
complete -c provender -n "__fish_provender_using_subcommand mirror; and not __fish_seen_subcommand_from list verify prune delete copy export import receipt settings" -l providers-only -d 'Mirror no modules of root modules, only the providers they require'
complete -c provender -n "__fish_provender_using_subcommand mirror; and not __fish_seen_subcommand_from list verify prune delete copy export import receipt settings" -l all-versions -d 'Mirror every matching version'
complete -c provender -n "__fish_provender_using_subcommand mirror; and not __fish_seen_subcommand_from list verify prune delete copy export import receipt settings" -l include-prereleases -d 'Let version constraints match prereleases'
complete -c provender -n "__fish_provender_using_subcommand mirror; and not __fish_seen_subcommand_from list verify prune delete copy export import receipt settings" -l no-cache -d 'Do not read or write the package cache'
complete -c provender -n "__fish_provender_using_subcommand mirror; and not __fish_seen_subcommand_from list verify prune delete copy export import receipt settings" -l trust-filenames -d 'Accept archives with unusual file names'
complete -c provender -n "__fish_provender_using_subcommand mirror; and not __fish_seen_subcommand_from list verify prune delete copy export import receipt settings" -l offline -d 'Do not use the network'
complete -c provender -n "__fish_provender_using_subcommand mirror; and not __fish_seen_subcommand_from list verify prune delete copy export import receipt settings" -s q -l quiet -d 'Print only errors and requested output, such as the list of `versions`'
complete -c provender -n "__fish_provender_using_subcommand mirror; and not __fish_seen_subcommand_from list verify prune delete copy export import receipt settings" -s v -l verbose -d 'Print decisions and requests; use twice to add headers (never secrets)'
complete -c provender -n "__fish_provender_using_subcommand mirror; and not __fish_seen_subcommand_from list verify prune delete copy export import receipt settings" -l json -d 'Short for `--format json`'
complete -c provender -n "__fish_provender_using_subcommand mirror; and not __fish_seen_subcommand_from list verify prune delete copy export import receipt settings" -l no-progress -d 'Do not show progress bars'
complete -c provender -n "__fish_provender_using_subcommand mirror; and not __fish_seen_subcommand_from list verify prune delete copy export import receipt settings" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c provender -n "__fish_provender_using_subcommand mirror; and not __fish_seen_subcommand_from list verify prune delete copy export import receipt settings" -a "list" -d 'List the providers and modules in a mirror'
complete -c provender -n "__fish_provender_using_subcommand mirror; and not __fish_seen_subcommand_from list verify prune delete copy export import receipt settings" -a "verify" -d 'Verify a mirror, or check that it has the locked packages'
complete -c provender -n "__fish_provender_using_subcommand mirror; and not __fish_seen_subcommand_from list verify prune delete copy export import receipt settings" -a "prune" -d 'Remove unused versions from a mirror'
complete -c provender -n "__fish_provender_using_subcommand mirror; and not __fish_seen_subcommand_from list verify prune delete copy export import receipt settings" -a "delete" -d 'Delete a published version, or the files of a denied package'
complete -c provender -n "__fish_provender_using_subcommand mirror; and not __fish_seen_subcommand_from list verify prune delete copy export import receipt settings" -a "copy" -d 'Copy everything from one mirror to another'
complete -c provender -n "__fish_provender_using_subcommand mirror; and not __fish_seen_subcommand_from list verify prune delete copy export import receipt settings" -a "export" -d 'Write a mirror into one file, to cross an air gap'
complete -c provender -n "__fish_provender_using_subcommand mirror; and not __fish_seen_subcommand_from list verify prune delete copy export import receipt settings" -a "import" -d 'Verify an exported file, and add its contents to a mirror'
complete -c provender -n "__fish_provender_using_subcommand mirror; and not __fish_seen_subcommand_from list verify prune delete copy export import receipt settings" -a "receipt" -d 'List a mirror\'s packages in a file, for `export --since`'
complete -c provender -n "__fish_provender_using_subcommand mirror; and not __fish_seen_subcommand_from list verify prune delete copy export import receipt settings" -a "settings" -d 'Print the settings for clients of a mirror on a web server'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from list" -l mirror -d 'Same as LOCATION' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from list" -l ca-file -d 'Trust these CA certificates besides the system\'s; repeatable' -r -F
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from list" -l client-cert -d 'Certificate for servers that ask for one; needs `--client-key`' -r -F
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from list" -l client-key -d 'Private key of `--client-cert`, unencrypted' -r -F
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from list" -s C -l chdir -d 'Run as if `provender` was started in DIR (the root module)' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from list" -l config -d 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]' -r -F
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from list" -l tool -d 'Tool to act for' -r -f -a "terraform\t'Terraform'
tofu\t'OpenTofu'
both\t'One mirror for both (only for `mirror`)'"
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from list" -l format -d 'Format of the result on stdout' -r -f -a "text\t'Text for people'
json\t'One JSON document, even if the command fails'"
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from list" -l color -d 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)' -r -f -a "auto\t'When writing to a terminal'
always\t'Always'
never\t'Never'"
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from list" -l offline -d 'Do not use the network'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from list" -s q -l quiet -d 'Print only errors and requested output, such as the list of `versions`'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from list" -s v -l verbose -d 'Print decisions and requests; use twice to add headers (never secrets)'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from list" -l json -d 'Short for `--format json`'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from list" -l no-progress -d 'Do not show progress bars'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from list" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from verify" -l mirror -d 'Same as LOCATION' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from verify" -l var -d 'Set a variable that is used in module sources; repeatable' -r
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from verify" -l var-file -d 'File with values of variables, like `terraform.tfvars`; repeatable' -r -F
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from verify" -l allow-env -d 'Let module sources and Terragrunt units read this environment variable' -r
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from verify" -l keys -d 'File that lists the signing keys of providers, written by `provender mirror --keys FILE`' -r -F
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from verify" -l root -d 'Check that the mirror has the dependencies of these root modules' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from verify" -l lock -d 'Check that the mirror has the providers in these lock files' -r -F
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from verify" -l platform -d 'Platforms, e.g. `linux_amd64,darwin_arm64`, or `all` for every published one; repeatable [default: those of the project file, or else those that the mirror already has, or else the current one]' -r
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from verify" -l exclude -d 'With `--recursive`, skip directories that match GLOB; repeatable' -r
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from verify" -s j -l jobs -d 'Packages to download or check at the same time [default: 24]' -r
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from verify" -l cache-dir -d 'Directory of the package cache (or `PROVENDER_CACHE_DIR`) [default: `provender` in the user\'s cache directory]' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from verify" -l ca-file -d 'Trust these CA certificates besides the system\'s; repeatable' -r -F
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from verify" -l client-cert -d 'Certificate for servers that ask for one; needs `--client-key`' -r -F
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from verify" -l client-key -d 'Private key of `--client-cert`, unencrypted' -r -F
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from verify" -l allow-host -d 'Use your credentials and network for HOST or HOST/PATH, even if a third party links to it; repeatable' -r
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from verify" -l expired-keys -d 'How to treat signatures made by expired keys [default: as in Terraform or OpenTofu]' -r -f -a "accept\t'Accept the signatures'
warn\t'Accept the signatures with a warning'
reject\t'Reject the signatures'"
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from verify" -s C -l chdir -d 'Run as if `provender` was started in DIR (the root module)' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from verify" -l config -d 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]' -r -F
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from verify" -l tool -d 'Tool to act for' -r -f -a "terraform\t'Terraform'
tofu\t'OpenTofu'
both\t'One mirror for both (only for `mirror`)'"
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from verify" -l format -d 'Format of the result on stdout' -r -f -a "text\t'Text for people'
json\t'One JSON document, even if the command fails'"
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from verify" -l color -d 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)' -r -f -a "auto\t'When writing to a terminal'
always\t'Always'
never\t'Never'"
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from verify" -l require-signature -d 'Report packages that have no verified signature'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from verify" -l fix -d 'Repair problems if possible, then verify again'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from verify" -s r -l recursive -d 'Check for the dependencies of the project file and all root modules'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from verify" -l providers-only -d 'Do not require modules'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from verify" -l no-cache -d 'Do not read or write the package cache'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from verify" -l trust-filenames -d 'Accept archives with unusual file names'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from verify" -l offline -d 'Do not use the network'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from verify" -s q -l quiet -d 'Print only errors and requested output, such as the list of `versions`'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from verify" -s v -l verbose -d 'Print decisions and requests; use twice to add headers (never secrets)'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from verify" -l json -d 'Short for `--format json`'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from verify" -l no-progress -d 'Do not show progress bars'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from verify" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from prune" -l mirror -d 'Same as LOCATION' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from prune" -l exclude -d 'With `--recursive`, skip directories that match GLOB; repeatable' -r
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from prune" -l var -d 'Set a variable that is used in module sources; repeatable' -r
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from prune" -l var-file -d 'File with values of variables, like `terraform.tfvars`; repeatable' -r -F
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from prune" -l allow-env -d 'Let module sources and Terragrunt units read this environment variable' -r
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from prune" -l unused-for -d 'Keep versions mirrored or served within this period [default: 90d]' -r
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from prune" -l grace -d 'How long to keep the files of a version that is no longer listed' -r
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from prune" -l root -d 'Keep the dependencies of these root modules' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from prune" -l lock -d 'Keep the providers in these lock files' -r -F
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from prune" -l platform -d 'Platforms, e.g. `linux_amd64,darwin_arm64`, or `all` for every published one; repeatable [default: those of the project file, or else those that the mirror already has, or else the current one]' -r
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from prune" -s j -l jobs -d 'Packages to download or check at the same time [default: 24]' -r
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from prune" -l ca-file -d 'Trust these CA certificates besides the system\'s; repeatable' -r -F
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from prune" -l client-cert -d 'Certificate for servers that ask for one; needs `--client-key`' -r -F
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from prune" -l client-key -d 'Private key of `--client-cert`, unencrypted' -r -F
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from prune" -s C -l chdir -d 'Run as if `provender` was started in DIR (the root module)' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from prune" -l config -d 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]' -r -F
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from prune" -l tool -d 'Tool to act for' -r -f -a "terraform\t'Terraform'
tofu\t'OpenTofu'
both\t'One mirror for both (only for `mirror`)'"
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from prune" -l format -d 'Format of the result on stdout' -r -f -a "text\t'Text for people'
json\t'One JSON document, even if the command fails'"
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from prune" -l color -d 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)' -r -f -a "auto\t'When writing to a terminal'
always\t'Always'
never\t'Never'"
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from prune" -l include-adopted -d 'Also remove unused versions that another program has added'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from prune" -s y -l yes -d 'Remove without asking; required without a terminal'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from prune" -l allow-empty -d 'Continue even if nothing would remain in the mirror'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from prune" -l dry-run -d 'Show what would change, and change nothing'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from prune" -l check -d 'Like `--dry-run`, but exit with 11 if anything would change'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from prune" -s r -l recursive -d 'Keep the dependencies of all root modules here and below [default: if there is a project file]'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from prune" -l providers-only -d 'Remove only providers, and keep all modules'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from prune" -l offline -d 'Do not use the network'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from prune" -s q -l quiet -d 'Print only errors and requested output, such as the list of `versions`'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from prune" -s v -l verbose -d 'Print decisions and requests; use twice to add headers (never secrets)'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from prune" -l json -d 'Short for `--format json`'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from prune" -l no-progress -d 'Do not show progress bars'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from prune" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from delete" -l mirror -d 'The mirror [default: `PROVENDER_MIRROR`, or else `mirror` in the project file]' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from delete" -l ca-file -d 'Trust these CA certificates besides the system\'s; repeatable' -r -F
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from delete" -l client-cert -d 'Certificate for servers that ask for one; needs `--client-key`' -r -F
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from delete" -l client-key -d 'Private key of `--client-cert`, unencrypted' -r -F
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from delete" -s C -l chdir -d 'Run as if `provender` was started in DIR (the root module)' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from delete" -l config -d 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]' -r -F
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from delete" -l tool -d 'Tool to act for' -r -f -a "terraform\t'Terraform'
tofu\t'OpenTofu'
both\t'One mirror for both (only for `mirror`)'"
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from delete" -l format -d 'Format of the result on stdout' -r -f -a "text\t'Text for people'
json\t'One JSON document, even if the command fails'"
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from delete" -l color -d 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)' -r -f -a "auto\t'When writing to a terminal'
always\t'Always'
never\t'Never'"
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from delete" -s y -l yes -d 'Delete without asking; required without a terminal'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from delete" -l dry-run -d 'Check that the package is published or denied, and delete nothing'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from delete" -l offline -d 'Do not use the network'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from delete" -s q -l quiet -d 'Print only errors and requested output, such as the list of `versions`'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from delete" -s v -l verbose -d 'Print decisions and requests; use twice to add headers (never secrets)'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from delete" -l json -d 'Short for `--format json`'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from delete" -l no-progress -d 'Do not show progress bars'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from delete" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from copy" -l from -d 'Mirror to copy: a directory, a bucket such as `s3://BUCKET/PREFIX`, or `oci://REGISTRY/PREFIX`' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from copy" -l to -l mirror -d 'Mirror to add to: a directory, created if it does not exist, a bucket such as `s3://BUCKET/PREFIX`, or `oci://REGISTRY/PREFIX` [default: `PROVENDER_MIRROR`, or `mirror` in the project file]' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from copy" -l keys -d 'File with the signing keys of providers; new providers are added' -r -F
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from copy" -l platform -d 'Copy only these platforms, e.g. `linux_amd64,darwin_arm64`; repeatable' -r
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from copy" -s j -l jobs -d 'Packages to download or check at the same time [default: 24]' -r
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from copy" -l cache-dir -d 'Directory of the package cache (or `PROVENDER_CACHE_DIR`) [default: `provender` in the user\'s cache directory]' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from copy" -l ca-file -d 'Trust these CA certificates besides the system\'s; repeatable' -r -F
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from copy" -l client-cert -d 'Certificate for servers that ask for one; needs `--client-key`' -r -F
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from copy" -l client-key -d 'Private key of `--client-cert`, unencrypted' -r -F
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from copy" -l expired-keys -d 'How to treat signatures made by expired keys [default: as in Terraform or OpenTofu]' -r -f -a "accept\t'Accept the signatures'
warn\t'Accept the signatures with a warning'
reject\t'Reject the signatures'"
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from copy" -s C -l chdir -d 'Run as if `provender` was started in DIR (the root module)' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from copy" -l config -d 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]' -r -F
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from copy" -l tool -d 'Tool to act for' -r -f -a "terraform\t'Terraform'
tofu\t'OpenTofu'
both\t'One mirror for both (only for `mirror`)'"
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from copy" -l format -d 'Format of the result on stdout' -r -f -a "text\t'Text for people'
json\t'One JSON document, even if the command fails'"
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from copy" -l color -d 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)' -r -f -a "auto\t'When writing to a terminal'
always\t'Always'
never\t'Never'"
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from copy" -l require-signature -d 'Refuse packages that have only checksums and no signature'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from copy" -l accept-new-keys -d 'Accept packages signed by a key that has not signed the provider before'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from copy" -l replace -d 'Accept releases and tags that differ from those in the mirror'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from copy" -l dry-run -d 'Show what would change, and change nothing'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from copy" -l check -d 'Like `--dry-run`, but exit with 11 if anything would change'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from copy" -l providers-only -d 'Do not copy modules'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from copy" -l no-cache -d 'Do not read or write the package cache'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from copy" -l trust-filenames -d 'Accept archives with unusual file names'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from copy" -l offline -d 'Do not use the network'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from copy" -s q -l quiet -d 'Print only errors and requested output, such as the list of `versions`'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from copy" -s v -l verbose -d 'Print decisions and requests; use twice to add headers (never secrets)'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from copy" -l json -d 'Short for `--format json`'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from copy" -l no-progress -d 'Do not show progress bars'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from copy" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from export" -l since -d 'Leave out the packages that the other mirror has, according to `provender mirror receipt`' -r -F
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from export" -l mirror -d 'The mirror [default: `PROVENDER_MIRROR`, or else `mirror` in the project file]' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from export" -s j -l jobs -d 'Packages to download or check at the same time [default: 24]' -r
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from export" -l ca-file -d 'Trust these CA certificates besides the system\'s; repeatable' -r -F
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from export" -l client-cert -d 'Certificate for servers that ask for one; needs `--client-key`' -r -F
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from export" -l client-key -d 'Private key of `--client-cert`, unencrypted' -r -F
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from export" -s C -l chdir -d 'Run as if `provender` was started in DIR (the root module)' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from export" -l config -d 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]' -r -F
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from export" -l tool -d 'Tool to act for' -r -f -a "terraform\t'Terraform'
tofu\t'OpenTofu'
both\t'One mirror for both (only for `mirror`)'"
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from export" -l format -d 'Format of the result on stdout' -r -f -a "text\t'Text for people'
json\t'One JSON document, even if the command fails'"
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from export" -l color -d 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)' -r -f -a "auto\t'When writing to a terminal'
always\t'Always'
never\t'Never'"
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from export" -l offline -d 'Do not use the network'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from export" -s q -l quiet -d 'Print only errors and requested output, such as the list of `versions`'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from export" -s v -l verbose -d 'Print decisions and requests; use twice to add headers (never secrets)'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from export" -l json -d 'Short for `--format json`'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from export" -l no-progress -d 'Do not show progress bars'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from export" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from import" -l digest -d 'Digest that `mirror export` has printed [default: show it and ask, on a terminal]' -r
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from import" -l mirror -l to -d 'The mirror [default: `PROVENDER_MIRROR`, or else `mirror` in the project file]' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from import" -s j -l jobs -d 'Packages to download or check at the same time [default: 24]' -r
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from import" -l ca-file -d 'Trust these CA certificates besides the system\'s; repeatable' -r -F
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from import" -l client-cert -d 'Certificate for servers that ask for one; needs `--client-key`' -r -F
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from import" -l client-key -d 'Private key of `--client-cert`, unencrypted' -r -F
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from import" -l expired-keys -d 'How to treat signatures made by expired keys [default: as in Terraform or OpenTofu]' -r -f -a "accept\t'Accept the signatures'
warn\t'Accept the signatures with a warning'
reject\t'Reject the signatures'"
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from import" -s C -l chdir -d 'Run as if `provender` was started in DIR (the root module)' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from import" -l config -d 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]' -r -F
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from import" -l tool -d 'Tool to act for' -r -f -a "terraform\t'Terraform'
tofu\t'OpenTofu'
both\t'One mirror for both (only for `mirror`)'"
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from import" -l format -d 'Format of the result on stdout' -r -f -a "text\t'Text for people'
json\t'One JSON document, even if the command fails'"
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from import" -l color -d 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)' -r -f -a "auto\t'When writing to a terminal'
always\t'Always'
never\t'Never'"
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from import" -l replace -d 'Accept releases and tags that differ from those in the mirror'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from import" -l accept-new-keys -d 'Accept unsigned versions of a provider whose key the mirror has pinned'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from import" -l dry-run -d 'Show what would change, and change nothing'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from import" -l check -d 'Like `--dry-run`, but exit with 11 if anything would change'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from import" -l trust-filenames -d 'Accept archives with unusual file names'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from import" -l offline -d 'Do not use the network'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from import" -s q -l quiet -d 'Print only errors and requested output, such as the list of `versions`'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from import" -s v -l verbose -d 'Print decisions and requests; use twice to add headers (never secrets)'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from import" -l json -d 'Short for `--format json`'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from import" -l no-progress -d 'Do not show progress bars'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from import" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from receipt" -l mirror -d 'The mirror [default: `PROVENDER_MIRROR`, or else `mirror` in the project file]' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from receipt" -s j -l jobs -d 'Packages to download or check at the same time [default: 24]' -r
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from receipt" -l ca-file -d 'Trust these CA certificates besides the system\'s; repeatable' -r -F
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from receipt" -l client-cert -d 'Certificate for servers that ask for one; needs `--client-key`' -r -F
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from receipt" -l client-key -d 'Private key of `--client-cert`, unencrypted' -r -F
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from receipt" -s C -l chdir -d 'Run as if `provender` was started in DIR (the root module)' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from receipt" -l config -d 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]' -r -F
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from receipt" -l tool -d 'Tool to act for' -r -f -a "terraform\t'Terraform'
tofu\t'OpenTofu'
both\t'One mirror for both (only for `mirror`)'"
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from receipt" -l format -d 'Format of the result on stdout' -r -f -a "text\t'Text for people'
json\t'One JSON document, even if the command fails'"
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from receipt" -l color -d 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)' -r -f -a "auto\t'When writing to a terminal'
always\t'Always'
never\t'Never'"
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from receipt" -l offline -d 'Do not use the network'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from receipt" -s q -l quiet -d 'Print only errors and requested output, such as the list of `versions`'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from receipt" -s v -l verbose -d 'Print decisions and requests; use twice to add headers (never secrets)'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from receipt" -l json -d 'Short for `--format json`'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from receipt" -l no-progress -d 'Do not show progress bars'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from receipt" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from settings" -l mirror -d 'The mirror [default: `PROVENDER_MIRROR`, or else `mirror` in the project file]' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from settings" -l include -d 'Redirect this registry although that hides its other services; can be repeated' -r
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from settings" -l ca-file -d 'Trust these CA certificates besides the system\'s; repeatable' -r -F
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from settings" -l client-cert -d 'Certificate for servers that ask for one; needs `--client-key`' -r -F
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from settings" -l client-key -d 'Private key of `--client-cert`, unencrypted' -r -F
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from settings" -s C -l chdir -d 'Run as if `provender` was started in DIR (the root module)' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from settings" -l config -d 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]' -r -F
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from settings" -l tool -d 'Tool to act for' -r -f -a "terraform\t'Terraform'
tofu\t'OpenTofu'
both\t'One mirror for both (only for `mirror`)'"
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from settings" -l format -d 'Format of the result on stdout' -r -f -a "text\t'Text for people'
json\t'One JSON document, even if the command fails'"
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from settings" -l color -d 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)' -r -f -a "auto\t'When writing to a terminal'
always\t'Always'
never\t'Never'"
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from settings" -l nginx -d 'Print a `server` block for nginx instead'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from settings" -l offline -d 'Do not use the network'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from settings" -s q -l quiet -d 'Print only errors and requested output, such as the list of `versions`'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from settings" -s v -l verbose -d 'Print decisions and requests; use twice to add headers (never secrets)'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from settings" -l json -d 'Short for `--format json`'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from settings" -l no-progress -d 'Do not show progress bars'
complete -c provender -n "__fish_provender_using_subcommand mirror; and __fish_seen_subcommand_from settings" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c provender -n "__fish_provender_using_subcommand login" -l timeout -d 'How long to wait for the browser, e.g. `90s`' -r
complete -c provender -n "__fish_provender_using_subcommand login" -l ca-file -d 'Trust these CA certificates besides the system\'s; repeatable' -r -F
complete -c provender -n "__fish_provender_using_subcommand login" -l client-cert -d 'Certificate for servers that ask for one; needs `--client-key`' -r -F
complete -c provender -n "__fish_provender_using_subcommand login" -l client-key -d 'Private key of `--client-cert`, unencrypted' -r -F
complete -c provender -n "__fish_provender_using_subcommand login" -s C -l chdir -d 'Run as if `provender` was started in DIR (the root module)' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand login" -l config -d 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]' -r -F
complete -c provender -n "__fish_provender_using_subcommand login" -l tool -d 'Tool to act for' -r -f -a "terraform\t'Terraform'
tofu\t'OpenTofu'
both\t'One mirror for both (only for `mirror`)'"
complete -c provender -n "__fish_provender_using_subcommand login" -l format -d 'Format of the result on stdout' -r -f -a "text\t'Text for people'
json\t'One JSON document, even if the command fails'"
complete -c provender -n "__fish_provender_using_subcommand login" -l color -d 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)' -r -f -a "auto\t'When writing to a terminal'
always\t'Always'
never\t'Never'"
complete -c provender -n "__fish_provender_using_subcommand login" -l no-browser -d 'Print the login URL instead of opening a browser'
complete -c provender -n "__fish_provender_using_subcommand login" -l token-stdin -d 'Read a token from standard input; needs HOST'
complete -c provender -n "__fish_provender_using_subcommand login" -l offline -d 'Do not use the network'
complete -c provender -n "__fish_provender_using_subcommand login" -s q -l quiet -d 'Print only errors and requested output, such as the list of `versions`'
complete -c provender -n "__fish_provender_using_subcommand login" -s v -l verbose -d 'Print decisions and requests; use twice to add headers (never secrets)'
complete -c provender -n "__fish_provender_using_subcommand login" -l json -d 'Short for `--format json`'
complete -c provender -n "__fish_provender_using_subcommand login" -l no-progress -d 'Do not show progress bars'
complete -c provender -n "__fish_provender_using_subcommand login" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c provender -n "__fish_provender_using_subcommand check" -l var -d 'Set a variable that is used in module sources; repeatable' -r
complete -c provender -n "__fish_provender_using_subcommand check" -l var-file -d 'File with values of variables, like `terraform.tfvars`; repeatable' -r -F
complete -c provender -n "__fish_provender_using_subcommand check" -l allow-env -d 'Let module sources and Terragrunt units read this environment variable' -r
complete -c provender -n "__fish_provender_using_subcommand check" -l platform -d 'Platforms that must be locked, e.g. `linux_amd64,darwin_arm64`; repeatable [default: those of the project file, or else the current one]' -r
complete -c provender -n "__fish_provender_using_subcommand check" -l root -d 'Check only the root module in DIR; repeatable' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand check" -l exclude -d 'Skip directories that match GLOB; repeatable' -r
complete -c provender -n "__fish_provender_using_subcommand check" -l mirror -d 'Take packages from this mirror, and trust its hashes' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand check" -l format -d 'Format of the result on stdout' -r -f -a "text\t'Text for people'
json\t'One JSON document, even if the command fails'
markdown\t'A description for a pull request'"
complete -c provender -n "__fish_provender_using_subcommand check" -l min-age -d 'Only choose releases at least this old, e.g. `7d` or `12h`' -r
complete -c provender -n "__fish_provender_using_subcommand check" -s j -l jobs -d 'Packages to download or check at the same time [default: 24]' -r
complete -c provender -n "__fish_provender_using_subcommand check" -l cache-dir -d 'Directory of the package cache (or `PROVENDER_CACHE_DIR`) [default: `provender` in the user\'s cache directory]' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand check" -l ca-file -d 'Trust these CA certificates besides the system\'s; repeatable' -r -F
complete -c provender -n "__fish_provender_using_subcommand check" -l client-cert -d 'Certificate for servers that ask for one; needs `--client-key`' -r -F
complete -c provender -n "__fish_provender_using_subcommand check" -l client-key -d 'Private key of `--client-cert`, unencrypted' -r -F
complete -c provender -n "__fish_provender_using_subcommand check" -l allow-host -d 'Use your credentials and network for HOST or HOST/PATH, even if a third party links to it; repeatable' -r
complete -c provender -n "__fish_provender_using_subcommand check" -l expired-keys -d 'How to treat signatures made by expired keys [default: as in Terraform or OpenTofu]' -r -f -a "accept\t'Accept the signatures'
warn\t'Accept the signatures with a warning'
reject\t'Reject the signatures'"
complete -c provender -n "__fish_provender_using_subcommand check" -s C -l chdir -d 'Run as if `provender` was started in DIR (the root module)' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand check" -l config -d 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]' -r -F
complete -c provender -n "__fish_provender_using_subcommand check" -l tool -d 'Tool to act for' -r -f -a "terraform\t'Terraform'
tofu\t'OpenTofu'
both\t'One mirror for both (only for `mirror`)'"
complete -c provender -n "__fish_provender_using_subcommand check" -l color -d 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)' -r -f -a "auto\t'When writing to a terminal'
always\t'Always'
never\t'Never'"
complete -c provender -n "__fish_provender_using_subcommand check" -l no-mirror -d 'Ignore a configured mirror (or `PROVENDER_NO_MIRROR=1`)'
complete -c provender -n "__fish_provender_using_subcommand check" -s r -l recursive -d 'Search for root modules even with `--root`'
complete -c provender -n "__fish_provender_using_subcommand check" -l no-recursive -d 'Check only the root module in `--chdir`'
complete -c provender -n "__fish_provender_using_subcommand check" -l no-cache -d 'Do not read or write the package cache'
complete -c provender -n "__fish_provender_using_subcommand check" -l trust-filenames -d 'Accept archives with unusual file names'
complete -c provender -n "__fish_provender_using_subcommand check" -l offline -d 'Do not use the network'
complete -c provender -n "__fish_provender_using_subcommand check" -s q -l quiet -d 'Print only errors and requested output, such as the list of `versions`'
complete -c provender -n "__fish_provender_using_subcommand check" -s v -l verbose -d 'Print decisions and requests; use twice to add headers (never secrets)'
complete -c provender -n "__fish_provender_using_subcommand check" -l json -d 'Short for `--format json`'
complete -c provender -n "__fish_provender_using_subcommand check" -l no-progress -d 'Do not show progress bars'
complete -c provender -n "__fish_provender_using_subcommand check" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c provender -n "__fish_provender_using_subcommand upgrade" -l except -d 'Keep the version of this provider, module, repository or call; repeatable' -r
complete -c provender -n "__fish_provender_using_subcommand upgrade" -l from -d 'Take what the root module in DIR has locked, or those below DIR; a newer version stays' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand upgrade" -l platform -d 'Platforms to lock, e.g. `linux_amd64,darwin_arm64`; repeatable [default: as for `lock`]' -r
complete -c provender -n "__fish_provender_using_subcommand upgrade" -l root -d 'Use the root module in DIR, or if it is none, all below it; repeatable' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand upgrade" -l exclude -d 'In a search, skip directories that match GLOB, e.g. `examples,modules/*`; repeatable' -r
complete -c provender -n "__fish_provender_using_subcommand upgrade" -l mirror -d 'Take providers and modules from this mirror [default: `PROVENDER_MIRROR`, or else `mirror` in the project file]' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand upgrade" -l var -d 'Set a variable that is used in module sources; repeatable' -r
complete -c provender -n "__fish_provender_using_subcommand upgrade" -l var-file -d 'File with values of variables, like `terraform.tfvars`; repeatable' -r -F
complete -c provender -n "__fish_provender_using_subcommand upgrade" -l allow-env -d 'Let module sources and Terragrunt units read this environment variable' -r
complete -c provender -n "__fish_provender_using_subcommand upgrade" -l format -d 'Format of the result on stdout' -r -f -a "text\t'Text for people'
json\t'One JSON document, even if the command fails'
markdown\t'A description for a pull request'"
complete -c provender -n "__fish_provender_using_subcommand upgrade" -l min-age -d 'Only choose releases at least this old, e.g. `7d` or `12h`' -r
complete -c provender -n "__fish_provender_using_subcommand upgrade" -s j -l jobs -d 'Packages to download or check at the same time [default: 24]' -r
complete -c provender -n "__fish_provender_using_subcommand upgrade" -l cache-dir -d 'Directory of the package cache (or `PROVENDER_CACHE_DIR`) [default: `provender` in the user\'s cache directory]' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand upgrade" -l ca-file -d 'Trust these CA certificates besides the system\'s; repeatable' -r -F
complete -c provender -n "__fish_provender_using_subcommand upgrade" -l client-cert -d 'Certificate for servers that ask for one; needs `--client-key`' -r -F
complete -c provender -n "__fish_provender_using_subcommand upgrade" -l client-key -d 'Private key of `--client-cert`, unencrypted' -r -F
complete -c provender -n "__fish_provender_using_subcommand upgrade" -l allow-host -d 'Use your credentials and network for HOST or HOST/PATH, even if a third party links to it; repeatable' -r
complete -c provender -n "__fish_provender_using_subcommand upgrade" -l expired-keys -d 'How to treat signatures made by expired keys [default: as in Terraform or OpenTofu]' -r -f -a "accept\t'Accept the signatures'
warn\t'Accept the signatures with a warning'
reject\t'Reject the signatures'"
complete -c provender -n "__fish_provender_using_subcommand upgrade" -s C -l chdir -d 'Run as if `provender` was started in DIR (the root module)' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand upgrade" -l config -d 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]' -r -F
complete -c provender -n "__fish_provender_using_subcommand upgrade" -l tool -d 'Tool to act for' -r -f -a "terraform\t'Terraform'
tofu\t'OpenTofu'
both\t'One mirror for both (only for `mirror`)'"
complete -c provender -n "__fish_provender_using_subcommand upgrade" -l color -d 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)' -r -f -a "auto\t'When writing to a terminal'
always\t'Always'
never\t'Never'"
complete -c provender -n "__fish_provender_using_subcommand upgrade" -l denied -d 'Only leave the denied releases, for the nearest newer release, or else the nearest older one'
complete -c provender -n "__fish_provender_using_subcommand upgrade" -l major -d 'Also take new major versions, or minor ones below 1.0, and raise upper bounds'
complete -c provender -n "__fish_provender_using_subcommand upgrade" -l patch -d 'Take only patch releases, such as 5.1.2 after 5.1.0'
complete -c provender -n "__fish_provender_using_subcommand upgrade" -l allow-downgrade -d 'Also lower the packages that stand in the way of a named version, as little as possible'
complete -c provender -n "__fish_provender_using_subcommand upgrade" -s r -l recursive -d 'Use all root modules in this directory and below'
complete -c provender -n "__fish_provender_using_subcommand upgrade" -l no-recursive -d 'Use only the root module in `--chdir`, even if the project file has `recursive = true`'
complete -c provender -n "__fish_provender_using_subcommand upgrade" -l no-mirror -d 'Ignore a configured mirror (or `PROVENDER_NO_MIRROR=1`)'
complete -c provender -n "__fish_provender_using_subcommand upgrade" -l dry-run -d 'Write nothing, and print a diff of the configuration'
complete -c provender -n "__fish_provender_using_subcommand upgrade" -l check -d 'Like `--dry-run`, but exit with 11 if a version would change'
complete -c provender -n "__fish_provender_using_subcommand upgrade" -l no-cache -d 'Do not read or write the package cache'
complete -c provender -n "__fish_provender_using_subcommand upgrade" -l trust-filenames -d 'Accept archives with unusual file names'
complete -c provender -n "__fish_provender_using_subcommand upgrade" -l offline -d 'Do not use the network'
complete -c provender -n "__fish_provender_using_subcommand upgrade" -s q -l quiet -d 'Print only errors and requested output, such as the list of `versions`'
complete -c provender -n "__fish_provender_using_subcommand upgrade" -s v -l verbose -d 'Print decisions and requests; use twice to add headers (never secrets)'
complete -c provender -n "__fish_provender_using_subcommand upgrade" -l json -d 'Short for `--format json`'
complete -c provender -n "__fish_provender_using_subcommand upgrade" -l no-progress -d 'Do not show progress bars'
complete -c provender -n "__fish_provender_using_subcommand upgrade" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c provender -n "__fish_provender_using_subcommand exec" -l shims -d 'Write the shims into DIR instead, for programs that take a path, e.g. `TG_TF_PATH`' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand exec" -l mirror -d 'Take providers and modules from this mirror [default: `PROVENDER_MIRROR`, or else `mirror` in the project file]' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand exec" -l format -d 'Format of the result on stdout' -r -f -a "text\t'Text for people'
json\t'One JSON document, even if the command fails'"
complete -c provender -n "__fish_provender_using_subcommand exec" -l min-age -d 'Only choose releases at least this old, e.g. `7d` or `12h`' -r
complete -c provender -n "__fish_provender_using_subcommand exec" -s j -l jobs -d 'Packages to download or check at the same time [default: 24]' -r
complete -c provender -n "__fish_provender_using_subcommand exec" -l cache-dir -d 'Directory of the package cache (or `PROVENDER_CACHE_DIR`) [default: `provender` in the user\'s cache directory]' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand exec" -l link-mode -d 'How to install providers from the cache (or `PROVENDER_LINK_MODE`) [default: auto]' -r
complete -c provender -n "__fish_provender_using_subcommand exec" -l ca-file -d 'Trust these CA certificates besides the system\'s; repeatable' -r -F
complete -c provender -n "__fish_provender_using_subcommand exec" -l client-cert -d 'Certificate for servers that ask for one; needs `--client-key`' -r -F
complete -c provender -n "__fish_provender_using_subcommand exec" -l client-key -d 'Private key of `--client-cert`, unencrypted' -r -F
complete -c provender -n "__fish_provender_using_subcommand exec" -l allow-host -d 'Use your credentials and network for HOST or HOST/PATH, even if a third party links to it; repeatable' -r
complete -c provender -n "__fish_provender_using_subcommand exec" -l expired-keys -d 'How to treat signatures made by expired keys [default: as in Terraform or OpenTofu]' -r -f -a "accept\t'Accept the signatures'
warn\t'Accept the signatures with a warning'
reject\t'Reject the signatures'"
complete -c provender -n "__fish_provender_using_subcommand exec" -s C -l chdir -d 'Run as if `provender` was started in DIR (the root module)' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand exec" -l config -d 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]' -r -F
complete -c provender -n "__fish_provender_using_subcommand exec" -l tool -d 'Tool to act for' -r -f -a "terraform\t'Terraform'
tofu\t'OpenTofu'
both\t'One mirror for both (only for `mirror`)'"
complete -c provender -n "__fish_provender_using_subcommand exec" -l color -d 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)' -r -f -a "auto\t'When writing to a terminal'
always\t'Always'
never\t'Never'"
complete -c provender -n "__fish_provender_using_subcommand exec" -l no-mirror -d 'Ignore a configured mirror (or `PROVENDER_NO_MIRROR=1`)'
complete -c provender -n "__fish_provender_using_subcommand exec" -l json
complete -c provender -n "__fish_provender_using_subcommand exec" -l no-cache -d 'Do not read or write the package cache'
complete -c provender -n "__fish_provender_using_subcommand exec" -l trust-filenames -d 'Accept archives with unusual file names'
complete -c provender -n "__fish_provender_using_subcommand exec" -l offline -d 'Do not use the network'
complete -c provender -n "__fish_provender_using_subcommand exec" -s q -l quiet -d 'Print only errors and requested output, such as the list of `versions`'
complete -c provender -n "__fish_provender_using_subcommand exec" -s v -l verbose -d 'Print decisions and requests; use twice to add headers (never secrets)'
complete -c provender -n "__fish_provender_using_subcommand exec" -l no-progress -d 'Do not show progress bars'
complete -c provender -n "__fish_provender_using_subcommand exec" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c provender -n "__fish_provender_using_subcommand outdated" -l platform -d 'Platforms that a new version needs, e.g. `linux_amd64,darwin_arm64`; repeatable [default: as for `lock`]' -r
complete -c provender -n "__fish_provender_using_subcommand outdated" -l root -d 'Use the root module in DIR, or if it is none, all below it; repeatable' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand outdated" -l exclude -d 'In a search, skip directories that match GLOB, e.g. `examples,modules/*`; repeatable' -r
complete -c provender -n "__fish_provender_using_subcommand outdated" -l mirror -d 'Take providers and modules from this mirror [default: `PROVENDER_MIRROR`, or else `mirror` in the project file]' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand outdated" -l var -d 'Set a variable that is used in module sources; repeatable' -r
complete -c provender -n "__fish_provender_using_subcommand outdated" -l var-file -d 'File with values of variables, like `terraform.tfvars`; repeatable' -r -F
complete -c provender -n "__fish_provender_using_subcommand outdated" -l allow-env -d 'Let module sources and Terragrunt units read this environment variable' -r
complete -c provender -n "__fish_provender_using_subcommand outdated" -l format -d 'Format of the result on stdout' -r -f -a "text\t'Text for people'
json\t'One JSON document, even if the command fails'
markdown\t'A description for a pull request'"
complete -c provender -n "__fish_provender_using_subcommand outdated" -l min-age -d 'Only choose releases at least this old, e.g. `7d` or `12h`' -r
complete -c provender -n "__fish_provender_using_subcommand outdated" -s j -l jobs -d 'Packages to download or check at the same time [default: 24]' -r
complete -c provender -n "__fish_provender_using_subcommand outdated" -l cache-dir -d 'Directory of the package cache (or `PROVENDER_CACHE_DIR`) [default: `provender` in the user\'s cache directory]' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand outdated" -l ca-file -d 'Trust these CA certificates besides the system\'s; repeatable' -r -F
complete -c provender -n "__fish_provender_using_subcommand outdated" -l client-cert -d 'Certificate for servers that ask for one; needs `--client-key`' -r -F
complete -c provender -n "__fish_provender_using_subcommand outdated" -l client-key -d 'Private key of `--client-cert`, unencrypted' -r -F
complete -c provender -n "__fish_provender_using_subcommand outdated" -l allow-host -d 'Use your credentials and network for HOST or HOST/PATH, even if a third party links to it; repeatable' -r
complete -c provender -n "__fish_provender_using_subcommand outdated" -s C -l chdir -d 'Run as if `provender` was started in DIR (the root module)' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand outdated" -l config -d 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]' -r -F
complete -c provender -n "__fish_provender_using_subcommand outdated" -l tool -d 'Tool to act for' -r -f -a "terraform\t'Terraform'
tofu\t'OpenTofu'
both\t'One mirror for both (only for `mirror`)'"
complete -c provender -n "__fish_provender_using_subcommand outdated" -l color -d 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)' -r -f -a "auto\t'When writing to a terminal'
always\t'Always'
never\t'Never'"
complete -c provender -n "__fish_provender_using_subcommand outdated" -l check -d 'Exit with 11 if the constraints allow a newer version, or if a locked branch has moved'
complete -c provender -n "__fish_provender_using_subcommand outdated" -l all -d 'Also list up-to-date and unchecked dependencies'
complete -c provender -n "__fish_provender_using_subcommand outdated" -s r -l recursive -d 'Use all root modules in this directory and below'
complete -c provender -n "__fish_provender_using_subcommand outdated" -l no-recursive -d 'Use only the root module in `--chdir`, even if the project file has `recursive = true`'
complete -c provender -n "__fish_provender_using_subcommand outdated" -l no-mirror -d 'Ignore a configured mirror (or `PROVENDER_NO_MIRROR=1`)'
complete -c provender -n "__fish_provender_using_subcommand outdated" -l no-cache -d 'Do not read or write the package cache'
complete -c provender -n "__fish_provender_using_subcommand outdated" -l trust-filenames -d 'Accept archives with unusual file names'
complete -c provender -n "__fish_provender_using_subcommand outdated" -l offline -d 'Do not use the network'
complete -c provender -n "__fish_provender_using_subcommand outdated" -s q -l quiet -d 'Print only errors and requested output, such as the list of `versions`'
complete -c provender -n "__fish_provender_using_subcommand outdated" -s v -l verbose -d 'Print decisions and requests; use twice to add headers (never secrets)'
complete -c provender -n "__fish_provender_using_subcommand outdated" -l json -d 'Short for `--format json`'
complete -c provender -n "__fish_provender_using_subcommand outdated" -l no-progress -d 'Do not show progress bars'
complete -c provender -n "__fish_provender_using_subcommand outdated" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c provender -n "__fish_provender_using_subcommand diff" -l format -d 'Format of the result on stdout' -r -f -a "text\t'Text for people'
json\t'One JSON document, even if the command fails'
markdown\t'A description for a pull request'"
complete -c provender -n "__fish_provender_using_subcommand diff" -s C -l chdir -d 'Run as if `provender` was started in DIR (the root module)' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand diff" -l config -d 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]' -r -F
complete -c provender -n "__fish_provender_using_subcommand diff" -l tool -d 'Tool to act for' -r -f -a "terraform\t'Terraform'
tofu\t'OpenTofu'
both\t'One mirror for both (only for `mirror`)'"
complete -c provender -n "__fish_provender_using_subcommand diff" -l color -d 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)' -r -f -a "auto\t'When writing to a terminal'
always\t'Always'
never\t'Never'"
complete -c provender -n "__fish_provender_using_subcommand diff" -l offline -d 'Do not use the network'
complete -c provender -n "__fish_provender_using_subcommand diff" -s q -l quiet -d 'Print only errors and requested output, such as the list of `versions`'
complete -c provender -n "__fish_provender_using_subcommand diff" -s v -l verbose -d 'Print decisions and requests; use twice to add headers (never secrets)'
complete -c provender -n "__fish_provender_using_subcommand diff" -l json -d 'Short for `--format json`'
complete -c provender -n "__fish_provender_using_subcommand diff" -l no-progress -d 'Do not show progress bars'
complete -c provender -n "__fish_provender_using_subcommand diff" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c provender -n "__fish_provender_using_subcommand tree" -s i -l invert -d 'Show the modules that require and constrain this package' -r
complete -c provender -n "__fish_provender_using_subcommand tree" -l depth -d 'Show only this many levels below the root module, or with `--invert` above the package' -r
complete -c provender -n "__fish_provender_using_subcommand tree" -l root -d 'Use the root module in DIR, or if it is none, all below it; repeatable' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand tree" -l exclude -d 'In a search, skip directories that match GLOB, e.g. `examples,modules/*`; repeatable' -r
complete -c provender -n "__fish_provender_using_subcommand tree" -l mirror -d 'Take providers and modules from this mirror [default: `PROVENDER_MIRROR`, or else `mirror` in the project file]' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand tree" -l var -d 'Set a variable that is used in module sources; repeatable' -r
complete -c provender -n "__fish_provender_using_subcommand tree" -l var-file -d 'File with values of variables, like `terraform.tfvars`; repeatable' -r -F
complete -c provender -n "__fish_provender_using_subcommand tree" -l allow-env -d 'Let module sources and Terragrunt units read this environment variable' -r
complete -c provender -n "__fish_provender_using_subcommand tree" -l format -d 'Format of the result on stdout' -r -f -a "text\t'Text for people'
json\t'One JSON document, even if the command fails'
mermaid\t'A Mermaid flowchart'"
complete -c provender -n "__fish_provender_using_subcommand tree" -l min-age -d 'Only choose releases at least this old, e.g. `7d` or `12h`' -r
complete -c provender -n "__fish_provender_using_subcommand tree" -s j -l jobs -d 'Packages to download or check at the same time [default: 24]' -r
complete -c provender -n "__fish_provender_using_subcommand tree" -l cache-dir -d 'Directory of the package cache (or `PROVENDER_CACHE_DIR`) [default: `provender` in the user\'s cache directory]' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand tree" -l ca-file -d 'Trust these CA certificates besides the system\'s; repeatable' -r -F
complete -c provender -n "__fish_provender_using_subcommand tree" -l client-cert -d 'Certificate for servers that ask for one; needs `--client-key`' -r -F
complete -c provender -n "__fish_provender_using_subcommand tree" -l client-key -d 'Private key of `--client-cert`, unencrypted' -r -F
complete -c provender -n "__fish_provender_using_subcommand tree" -l allow-host -d 'Use your credentials and network for HOST or HOST/PATH, even if a third party links to it; repeatable' -r
complete -c provender -n "__fish_provender_using_subcommand tree" -s C -l chdir -d 'Run as if `provender` was started in DIR (the root module)' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand tree" -l config -d 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]' -r -F
complete -c provender -n "__fish_provender_using_subcommand tree" -l tool -d 'Tool to act for' -r -f -a "terraform\t'Terraform'
tofu\t'OpenTofu'
both\t'One mirror for both (only for `mirror`)'"
complete -c provender -n "__fish_provender_using_subcommand tree" -l color -d 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)' -r -f -a "auto\t'When writing to a terminal'
always\t'Always'
never\t'Never'"
complete -c provender -n "__fish_provender_using_subcommand tree" -s r -l recursive -d 'Use all root modules in this directory and below'
complete -c provender -n "__fish_provender_using_subcommand tree" -l no-recursive -d 'Use only the root module in `--chdir`, even if the project file has `recursive = true`'
complete -c provender -n "__fish_provender_using_subcommand tree" -l no-mirror -d 'Ignore a configured mirror (or `PROVENDER_NO_MIRROR=1`)'
complete -c provender -n "__fish_provender_using_subcommand tree" -l no-cache -d 'Do not read or write the package cache'
complete -c provender -n "__fish_provender_using_subcommand tree" -l offline -d 'Do not use the network'
complete -c provender -n "__fish_provender_using_subcommand tree" -s q -l quiet -d 'Print only errors and requested output, such as the list of `versions`'
complete -c provender -n "__fish_provender_using_subcommand tree" -s v -l verbose -d 'Print decisions and requests; use twice to add headers (never secrets)'
complete -c provender -n "__fish_provender_using_subcommand tree" -l json -d 'Short for `--format json`'
complete -c provender -n "__fish_provender_using_subcommand tree" -l no-progress -d 'Do not show progress bars'
complete -c provender -n "__fish_provender_using_subcommand tree" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c provender -n "__fish_provender_using_subcommand list" -l root -d 'Use the root module in DIR, or if it is none, all below it; repeatable' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand list" -l exclude -d 'In a search, skip directories that match GLOB, e.g. `examples,modules/*`; repeatable' -r
complete -c provender -n "__fish_provender_using_subcommand list" -l mirror -d 'Take providers and modules from this mirror [default: `PROVENDER_MIRROR`, or else `mirror` in the project file]' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand list" -l var -d 'Set a variable that is used in module sources; repeatable' -r
complete -c provender -n "__fish_provender_using_subcommand list" -l var-file -d 'File with values of variables, like `terraform.tfvars`; repeatable' -r -F
complete -c provender -n "__fish_provender_using_subcommand list" -l allow-env -d 'Let module sources and Terragrunt units read this environment variable' -r
complete -c provender -n "__fish_provender_using_subcommand list" -l format -d 'Format of the result on stdout' -r -f -a "text\t'Text for people'
json\t'One JSON document, even if the command fails'
cyclonedx\t'A software bill of materials (SBOM)'"
complete -c provender -n "__fish_provender_using_subcommand list" -l min-age -d 'Only choose releases at least this old, e.g. `7d` or `12h`' -r
complete -c provender -n "__fish_provender_using_subcommand list" -s j -l jobs -d 'Packages to download or check at the same time [default: 24]' -r
complete -c provender -n "__fish_provender_using_subcommand list" -l cache-dir -d 'Directory of the package cache (or `PROVENDER_CACHE_DIR`) [default: `provender` in the user\'s cache directory]' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand list" -l ca-file -d 'Trust these CA certificates besides the system\'s; repeatable' -r -F
complete -c provender -n "__fish_provender_using_subcommand list" -l client-cert -d 'Certificate for servers that ask for one; needs `--client-key`' -r -F
complete -c provender -n "__fish_provender_using_subcommand list" -l client-key -d 'Private key of `--client-cert`, unencrypted' -r -F
complete -c provender -n "__fish_provender_using_subcommand list" -l allow-host -d 'Use your credentials and network for HOST or HOST/PATH, even if a third party links to it; repeatable' -r
complete -c provender -n "__fish_provender_using_subcommand list" -s C -l chdir -d 'Run as if `provender` was started in DIR (the root module)' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand list" -l config -d 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]' -r -F
complete -c provender -n "__fish_provender_using_subcommand list" -l tool -d 'Tool to act for' -r -f -a "terraform\t'Terraform'
tofu\t'OpenTofu'
both\t'One mirror for both (only for `mirror`)'"
complete -c provender -n "__fish_provender_using_subcommand list" -l color -d 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)' -r -f -a "auto\t'When writing to a terminal'
always\t'Always'
never\t'Never'"
complete -c provender -n "__fish_provender_using_subcommand list" -s r -l recursive -d 'Use all root modules in this directory and below'
complete -c provender -n "__fish_provender_using_subcommand list" -l no-recursive -d 'Use only the root module in `--chdir`, even if the project file has `recursive = true`'
complete -c provender -n "__fish_provender_using_subcommand list" -l no-mirror -d 'Ignore a configured mirror (or `PROVENDER_NO_MIRROR=1`)'
complete -c provender -n "__fish_provender_using_subcommand list" -l no-cache -d 'Do not read or write the package cache'
complete -c provender -n "__fish_provender_using_subcommand list" -l offline -d 'Do not use the network'
complete -c provender -n "__fish_provender_using_subcommand list" -s q -l quiet -d 'Print only errors and requested output, such as the list of `versions`'
complete -c provender -n "__fish_provender_using_subcommand list" -s v -l verbose -d 'Print decisions and requests; use twice to add headers (never secrets)'
complete -c provender -n "__fish_provender_using_subcommand list" -l json -d 'Short for `--format json`'
complete -c provender -n "__fish_provender_using_subcommand list" -l no-progress -d 'Do not show progress bars'
complete -c provender -n "__fish_provender_using_subcommand list" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c provender -n "__fish_provender_using_subcommand serve" -l mirror -d 'Mirror to serve, instead of the argument' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand serve" -l listen -d 'Address and port to listen on; `0.0.0.0:8080` accepts other machines, and port 0 picks a free one' -r
complete -c provender -n "__fish_provender_using_subcommand serve" -l tls-cert -d 'PEM file with the server\'s certificate chain, to serve https' -r -F
complete -c provender -n "__fish_provender_using_subcommand serve" -l tls-key -d 'PEM file with the private key of `--tls-cert`' -r -F
complete -c provender -n "__fish_provender_using_subcommand serve" -l upstream -d 'Also pull from this registry or git server; implies `--pull-through`' -r
complete -c provender -n "__fish_provender_using_subcommand serve" -l list-ttl -d 'How long an upstream\'s version lists are used before it is asked again [default: 5m]' -r
complete -c provender -n "__fish_provender_using_subcommand serve" -l max-size -d 'Keep the mirror\'s packages within SIZE, e.g. `50GiB`, by evicting the least recently used pulled packages [default: no limit]' -r
complete -c provender -n "__fish_provender_using_subcommand serve" -l token-file -d 'Require one of the tokens in this file, one per line; needs https or a loopback address' -r -F
complete -c provender -n "__fish_provender_using_subcommand serve" -l signing-secret-file -d 'File with a secret that signs logins and the URLs of downloads (or the secret in `PROVENDER_SERVE_SIGNING_SECRET`); all replicas need the same secret' -r -F
complete -c provender -n "__fish_provender_using_subcommand serve" -l public-url -d 'URL of the proxy or load balancer through which clients reach this server' -r
complete -c provender -n "__fish_provender_using_subcommand serve" -l access-log -d 'Print a line for each request on standard output' -r -f -a "text\t''
json\t''"
complete -c provender -n "__fish_provender_using_subcommand serve" -l oidc-issuer -d 'Require a login, and offer `terraform login` with the accounts of this OIDC issuer' -r
complete -c provender -n "__fish_provender_using_subcommand serve" -l oidc-client-id -d 'Client id of this server at the issuer' -r
complete -c provender -n "__fish_provender_using_subcommand serve" -l oidc-client-secret-file -d 'File with the client secret (or the secret in `PROVENDER_SERVE_OIDC_CLIENT_SECRET`)' -r -F
complete -c provender -n "__fish_provender_using_subcommand serve" -l oidc-claim -d 'Claim that a user must have, e.g. `groups=engineering`' -r
complete -c provender -n "__fish_provender_using_subcommand serve" -l oidc-scope -d 'Scope to request besides `openid`; can be repeated [default: `email`, `profile` and the names of the claims, if the issuer lists them]' -r
complete -c provender -n "__fish_provender_using_subcommand serve" -l login-ttl -d 'How long a login lasts [default: 1d]' -r
complete -c provender -n "__fish_provender_using_subcommand serve" -l max-upload-size -d 'Largest release that a token may publish' -r
complete -c provender -n "__fish_provender_using_subcommand serve" -l keys -d 'File that lists the signing keys of providers, as `mirror --keys` writes it' -r -F
complete -c provender -n "__fish_provender_using_subcommand serve" -l format -d 'Format of the result on stdout' -r -f -a "text\t'Text for people'
json\t'One JSON document, even if the command fails'"
complete -c provender -n "__fish_provender_using_subcommand serve" -l min-age -d 'Only choose releases at least this old, e.g. `7d` or `12h`' -r
complete -c provender -n "__fish_provender_using_subcommand serve" -l ca-file -d 'Trust these CA certificates besides the system\'s; repeatable' -r -F
complete -c provender -n "__fish_provender_using_subcommand serve" -l client-cert -d 'Certificate for servers that ask for one; needs `--client-key`' -r -F
complete -c provender -n "__fish_provender_using_subcommand serve" -l client-key -d 'Private key of `--client-cert`, unencrypted' -r -F
complete -c provender -n "__fish_provender_using_subcommand serve" -l allow-host -d 'Use your credentials and network for HOST or HOST/PATH, even if a third party links to it; repeatable' -r
complete -c provender -n "__fish_provender_using_subcommand serve" -s C -l chdir -d 'Run as if `provender` was started in DIR (the root module)' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand serve" -l config -d 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]' -r -F
complete -c provender -n "__fish_provender_using_subcommand serve" -l tool -d 'Tool to act for' -r -f -a "terraform\t'Terraform'
tofu\t'OpenTofu'
both\t'One mirror for both (only for `mirror`)'"
complete -c provender -n "__fish_provender_using_subcommand serve" -l color -d 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)' -r -f -a "auto\t'When writing to a terminal'
always\t'Always'
never\t'Never'"
complete -c provender -n "__fish_provender_using_subcommand serve" -l pull-through -d 'Add requested packages to the mirror, from the two public registries and `github.com`'
complete -c provender -n "__fish_provender_using_subcommand serve" -l no-default-upstreams -d 'Pull only from the hosts of `--upstream`'
complete -c provender -n "__fish_provender_using_subcommand serve" -l open-public-packages -d 'Require no token for the providers and modules of the two public registries'
complete -c provender -n "__fish_provender_using_subcommand serve" -l public-fallback -d 'Serve public packages under this server\'s name, except in your own namespaces'
complete -c provender -n "__fish_provender_using_subcommand serve" -l json
complete -c provender -n "__fish_provender_using_subcommand serve" -l trust-filenames -d 'Accept archives with unusual file names'
complete -c provender -n "__fish_provender_using_subcommand serve" -l offline -d 'Do not use the network'
complete -c provender -n "__fish_provender_using_subcommand serve" -s q -l quiet -d 'Print only errors and requested output, such as the list of `versions`'
complete -c provender -n "__fish_provender_using_subcommand serve" -s v -l verbose -d 'Print decisions and requests; use twice to add headers (never secrets)'
complete -c provender -n "__fish_provender_using_subcommand serve" -l no-progress -d 'Do not show progress bars'
complete -c provender -n "__fish_provender_using_subcommand serve" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c provender -n "__fish_provender_using_subcommand publish" -l from -d 'Publish all versions that this registry has, instead of a directory' -r
complete -c provender -n "__fish_provender_using_subcommand publish" -l include -d 'Also publish this file or directory of a module, which git ignores or does not track; repeatable' -r -F
complete -c provender -n "__fish_provender_using_subcommand publish" -l key -d 'Public key that has signed the provider, from `gpg --armor --export`' -r -F
complete -c provender -n "__fish_provender_using_subcommand publish" -l mirror -d 'Write to this directory, bucket or OCI registry instead of uploading' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand publish" -s j -l jobs -d 'Packages to download or check at the same time [default: 24]' -r
complete -c provender -n "__fish_provender_using_subcommand publish" -l ca-file -d 'Trust these CA certificates besides the system\'s; repeatable' -r -F
complete -c provender -n "__fish_provender_using_subcommand publish" -l client-cert -d 'Certificate for servers that ask for one; needs `--client-key`' -r -F
complete -c provender -n "__fish_provender_using_subcommand publish" -l client-key -d 'Private key of `--client-cert`, unencrypted' -r -F
complete -c provender -n "__fish_provender_using_subcommand publish" -l allow-host -d 'Use your credentials and network for HOST or HOST/PATH, even if a third party links to it; repeatable' -r
complete -c provender -n "__fish_provender_using_subcommand publish" -s C -l chdir -d 'Run as if `provender` was started in DIR (the root module)' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand publish" -l config -d 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]' -r -F
complete -c provender -n "__fish_provender_using_subcommand publish" -l tool -d 'Tool to act for' -r -f -a "terraform\t'Terraform'
tofu\t'OpenTofu'
both\t'One mirror for both (only for `mirror`)'"
complete -c provender -n "__fish_provender_using_subcommand publish" -l format -d 'Format of the result on stdout' -r -f -a "text\t'Text for people'
json\t'One JSON document, even if the command fails'"
complete -c provender -n "__fish_provender_using_subcommand publish" -l color -d 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)' -r -f -a "auto\t'When writing to a terminal'
always\t'Always'
never\t'Never'"
complete -c provender -n "__fish_provender_using_subcommand publish" -l accept-new-keys -d 'Accept a key that has not signed this provider before; needs `--mirror` or `--from`'
complete -c provender -n "__fish_provender_using_subcommand publish" -l dry-run -d 'Check and list the files, without contacting the destination'
complete -c provender -n "__fish_provender_using_subcommand publish" -l offline -d 'Do not use the network'
complete -c provender -n "__fish_provender_using_subcommand publish" -s q -l quiet -d 'Print only errors and requested output, such as the list of `versions`'
complete -c provender -n "__fish_provender_using_subcommand publish" -s v -l verbose -d 'Print decisions and requests; use twice to add headers (never secrets)'
complete -c provender -n "__fish_provender_using_subcommand publish" -l json -d 'Short for `--format json`'
complete -c provender -n "__fish_provender_using_subcommand publish" -l no-progress -d 'Do not show progress bars'
complete -c provender -n "__fish_provender_using_subcommand publish" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c provender -n "__fish_provender_using_subcommand logout" -s C -l chdir -d 'Run as if `provender` was started in DIR (the root module)' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand logout" -l config -d 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]' -r -F
complete -c provender -n "__fish_provender_using_subcommand logout" -l tool -d 'Tool to act for' -r -f -a "terraform\t'Terraform'
tofu\t'OpenTofu'
both\t'One mirror for both (only for `mirror`)'"
complete -c provender -n "__fish_provender_using_subcommand logout" -l format -d 'Format of the result on stdout' -r -f -a "text\t'Text for people'
json\t'One JSON document, even if the command fails'"
complete -c provender -n "__fish_provender_using_subcommand logout" -l color -d 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)' -r -f -a "auto\t'When writing to a terminal'
always\t'Always'
never\t'Never'"
complete -c provender -n "__fish_provender_using_subcommand logout" -l offline -d 'Do not use the network'
complete -c provender -n "__fish_provender_using_subcommand logout" -s q -l quiet -d 'Print only errors and requested output, such as the list of `versions`'
complete -c provender -n "__fish_provender_using_subcommand logout" -s v -l verbose -d 'Print decisions and requests; use twice to add headers (never secrets)'
complete -c provender -n "__fish_provender_using_subcommand logout" -l json -d 'Short for `--format json`'
complete -c provender -n "__fish_provender_using_subcommand logout" -l no-progress -d 'Do not show progress bars'
complete -c provender -n "__fish_provender_using_subcommand logout" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c provender -n "__fish_provender_using_subcommand auth; and not __fish_seen_subcommand_from login logout status token install-helper help" -s C -l chdir -d 'Run as if `provender` was started in DIR (the root module)' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand auth; and not __fish_seen_subcommand_from login logout status token install-helper help" -l config -d 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]' -r -F
complete -c provender -n "__fish_provender_using_subcommand auth; and not __fish_seen_subcommand_from login logout status token install-helper help" -l tool -d 'Tool to act for' -r -f -a "terraform\t'Terraform'
tofu\t'OpenTofu'
both\t'One mirror for both (only for `mirror`)'"
complete -c provender -n "__fish_provender_using_subcommand auth; and not __fish_seen_subcommand_from login logout status token install-helper help" -l format -d 'Format of the result on stdout' -r -f -a "text\t'Text for people'
json\t'One JSON document, even if the command fails'"
complete -c provender -n "__fish_provender_using_subcommand auth; and not __fish_seen_subcommand_from login logout status token install-helper help" -l color -d 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)' -r -f -a "auto\t'When writing to a terminal'
always\t'Always'
never\t'Never'"
complete -c provender -n "__fish_provender_using_subcommand auth; and not __fish_seen_subcommand_from login logout status token install-helper help" -l offline -d 'Do not use the network'
complete -c provender -n "__fish_provender_using_subcommand auth; and not __fish_seen_subcommand_from login logout status token install-helper help" -s q -l quiet -d 'Print only errors and requested output, such as the list of `versions`'
complete -c provender -n "__fish_provender_using_subcommand auth; and not __fish_seen_subcommand_from login logout status token install-helper help" -s v -l verbose -d 'Print decisions and requests; use twice to add headers (never secrets)'
complete -c provender -n "__fish_provender_using_subcommand auth; and not __fish_seen_subcommand_from login logout status token install-helper help" -l json -d 'Short for `--format json`'
complete -c provender -n "__fish_provender_using_subcommand auth; and not __fish_seen_subcommand_from login logout status token install-helper help" -l no-progress -d 'Do not show progress bars'
complete -c provender -n "__fish_provender_using_subcommand auth; and not __fish_seen_subcommand_from login logout status token install-helper help" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c provender -n "__fish_provender_using_subcommand auth; and not __fish_seen_subcommand_from login logout status token install-helper help" -f -a "login" -d 'Same as `provender login`'
complete -c provender -n "__fish_provender_using_subcommand auth; and not __fish_seen_subcommand_from login logout status token install-helper help" -f -a "logout" -d 'Same as `provender logout`'
complete -c provender -n "__fish_provender_using_subcommand auth; and not __fish_seen_subcommand_from login logout status token install-helper help" -f -a "status" -d 'List the credentials source used for each host, without showing tokens'
complete -c provender -n "__fish_provender_using_subcommand auth; and not __fish_seen_subcommand_from login logout status token install-helper help" -f -a "token" -d 'Print the token for a host, for scripts'
complete -c provender -n "__fish_provender_using_subcommand auth; and not __fish_seen_subcommand_from login logout status token install-helper help" -f -a "install-helper" -d 'Install `provender` as a credentials helper for `terraform` and `tofu`'
complete -c provender -n "__fish_provender_using_subcommand auth; and not __fish_seen_subcommand_from login logout status token install-helper help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c provender -n "__fish_provender_using_subcommand auth; and __fish_seen_subcommand_from login" -l timeout -d 'How long to wait for the browser, e.g. `90s`' -r
complete -c provender -n "__fish_provender_using_subcommand auth; and __fish_seen_subcommand_from login" -l ca-file -d 'Trust these CA certificates besides the system\'s; repeatable' -r -F
complete -c provender -n "__fish_provender_using_subcommand auth; and __fish_seen_subcommand_from login" -l client-cert -d 'Certificate for servers that ask for one; needs `--client-key`' -r -F
complete -c provender -n "__fish_provender_using_subcommand auth; and __fish_seen_subcommand_from login" -l client-key -d 'Private key of `--client-cert`, unencrypted' -r -F
complete -c provender -n "__fish_provender_using_subcommand auth; and __fish_seen_subcommand_from login" -s C -l chdir -d 'Run as if `provender` was started in DIR (the root module)' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand auth; and __fish_seen_subcommand_from login" -l config -d 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]' -r -F
complete -c provender -n "__fish_provender_using_subcommand auth; and __fish_seen_subcommand_from login" -l tool -d 'Tool to act for' -r -f -a "terraform\t'Terraform'
tofu\t'OpenTofu'
both\t'One mirror for both (only for `mirror`)'"
complete -c provender -n "__fish_provender_using_subcommand auth; and __fish_seen_subcommand_from login" -l format -d 'Format of the result on stdout' -r -f -a "text\t'Text for people'
json\t'One JSON document, even if the command fails'"
complete -c provender -n "__fish_provender_using_subcommand auth; and __fish_seen_subcommand_from login" -l color -d 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)' -r -f -a "auto\t'When writing to a terminal'
always\t'Always'
never\t'Never'"
complete -c provender -n "__fish_provender_using_subcommand auth; and __fish_seen_subcommand_from login" -l no-browser -d 'Print the login URL instead of opening a browser'
complete -c provender -n "__fish_provender_using_subcommand auth; and __fish_seen_subcommand_from login" -l token-stdin -d 'Read a token from standard input; needs HOST'
complete -c provender -n "__fish_provender_using_subcommand auth; and __fish_seen_subcommand_from login" -l offline -d 'Do not use the network'
complete -c provender -n "__fish_provender_using_subcommand auth; and __fish_seen_subcommand_from login" -s q -l quiet -d 'Print only errors and requested output, such as the list of `versions`'
complete -c provender -n "__fish_provender_using_subcommand auth; and __fish_seen_subcommand_from login" -s v -l verbose -d 'Print decisions and requests; use twice to add headers (never secrets)'
complete -c provender -n "__fish_provender_using_subcommand auth; and __fish_seen_subcommand_from login" -l json -d 'Short for `--format json`'
complete -c provender -n "__fish_provender_using_subcommand auth; and __fish_seen_subcommand_from login" -l no-progress -d 'Do not show progress bars'
complete -c provender -n "__fish_provender_using_subcommand auth; and __fish_seen_subcommand_from login" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c provender -n "__fish_provender_using_subcommand auth; and __fish_seen_subcommand_from logout" -s C -l chdir -d 'Run as if `provender` was started in DIR (the root module)' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand auth; and __fish_seen_subcommand_from logout" -l config -d 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]' -r -F
complete -c provender -n "__fish_provender_using_subcommand auth; and __fish_seen_subcommand_from logout" -l tool -d 'Tool to act for' -r -f -a "terraform\t'Terraform'
tofu\t'OpenTofu'
both\t'One mirror for both (only for `mirror`)'"
complete -c provender -n "__fish_provender_using_subcommand auth; and __fish_seen_subcommand_from logout" -l format -d 'Format of the result on stdout' -r -f -a "text\t'Text for people'
json\t'One JSON document, even if the command fails'"
complete -c provender -n "__fish_provender_using_subcommand auth; and __fish_seen_subcommand_from logout" -l color -d 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)' -r -f -a "auto\t'When writing to a terminal'
always\t'Always'
never\t'Never'"
complete -c provender -n "__fish_provender_using_subcommand auth; and __fish_seen_subcommand_from logout" -l offline -d 'Do not use the network'
complete -c provender -n "__fish_provender_using_subcommand auth; and __fish_seen_subcommand_from logout" -s q -l quiet -d 'Print only errors and requested output, such as the list of `versions`'
complete -c provender -n "__fish_provender_using_subcommand auth; and __fish_seen_subcommand_from logout" -s v -l verbose -d 'Print decisions and requests; use twice to add headers (never secrets)'
complete -c provender -n "__fish_provender_using_subcommand auth; and __fish_seen_subcommand_from logout" -l json -d 'Short for `--format json`'
complete -c provender -n "__fish_provender_using_subcommand auth; and __fish_seen_subcommand_from logout" -l no-progress -d 'Do not show progress bars'
complete -c provender -n "__fish_provender_using_subcommand auth; and __fish_seen_subcommand_from logout" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c provender -n "__fish_provender_using_subcommand auth; and __fish_seen_subcommand_from status" -s C -l chdir -d 'Run as if `provender` was started in DIR (the root module)' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand auth; and __fish_seen_subcommand_from status" -l config -d 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]' -r -F
complete -c provender -n "__fish_provender_using_subcommand auth; and __fish_seen_subcommand_from status" -l tool -d 'Tool to act for' -r -f -a "terraform\t'Terraform'
tofu\t'OpenTofu'
both\t'One mirror for both (only for `mirror`)'"
complete -c provender -n "__fish_provender_using_subcommand auth; and __fish_seen_subcommand_from status" -l format -d 'Format of the result on stdout' -r -f -a "text\t'Text for people'
json\t'One JSON document, even if the command fails'"
complete -c provender -n "__fish_provender_using_subcommand auth; and __fish_seen_subcommand_from status" -l color -d 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)' -r -f -a "auto\t'When writing to a terminal'
always\t'Always'
never\t'Never'"
complete -c provender -n "__fish_provender_using_subcommand auth; and __fish_seen_subcommand_from status" -l offline -d 'Do not use the network'
complete -c provender -n "__fish_provender_using_subcommand auth; and __fish_seen_subcommand_from status" -s q -l quiet -d 'Print only errors and requested output, such as the list of `versions`'
complete -c provender -n "__fish_provender_using_subcommand auth; and __fish_seen_subcommand_from status" -s v -l verbose -d 'Print decisions and requests; use twice to add headers (never secrets)'
complete -c provender -n "__fish_provender_using_subcommand auth; and __fish_seen_subcommand_from status" -l json -d 'Short for `--format json`'
complete -c provender -n "__fish_provender_using_subcommand auth; and __fish_seen_subcommand_from status" -l no-progress -d 'Do not show progress bars'
complete -c provender -n "__fish_provender_using_subcommand auth; and __fish_seen_subcommand_from status" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c provender -n "__fish_provender_using_subcommand auth; and __fish_seen_subcommand_from token" -l format -d 'Format of the result on stdout' -r -f -a "text\t'Text for people'
json\t'One JSON document, even if the command fails'"
complete -c provender -n "__fish_provender_using_subcommand auth; and __fish_seen_subcommand_from token" -s C -l chdir -d 'Run as if `provender` was started in DIR (the root module)' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand auth; and __fish_seen_subcommand_from token" -l config -d 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]' -r -F
complete -c provender -n "__fish_provender_using_subcommand auth; and __fish_seen_subcommand_from token" -l tool -d 'Tool to act for' -r -f -a "terraform\t'Terraform'
tofu\t'OpenTofu'
both\t'One mirror for both (only for `mirror`)'"
complete -c provender -n "__fish_provender_using_subcommand auth; and __fish_seen_subcommand_from token" -l color -d 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)' -r -f -a "auto\t'When writing to a terminal'
always\t'Always'
never\t'Never'"
complete -c provender -n "__fish_provender_using_subcommand auth; and __fish_seen_subcommand_from token" -l json
complete -c provender -n "__fish_provender_using_subcommand auth; and __fish_seen_subcommand_from token" -l offline -d 'Do not use the network'
complete -c provender -n "__fish_provender_using_subcommand auth; and __fish_seen_subcommand_from token" -s q -l quiet -d 'Print only errors and requested output, such as the list of `versions`'
complete -c provender -n "__fish_provender_using_subcommand auth; and __fish_seen_subcommand_from token" -s v -l verbose -d 'Print decisions and requests; use twice to add headers (never secrets)'
complete -c provender -n "__fish_provender_using_subcommand auth; and __fish_seen_subcommand_from token" -l no-progress -d 'Do not show progress bars'
complete -c provender -n "__fish_provender_using_subcommand auth; and __fish_seen_subcommand_from token" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c provender -n "__fish_provender_using_subcommand auth; and __fish_seen_subcommand_from install-helper" -s C -l chdir -d 'Run as if `provender` was started in DIR (the root module)' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand auth; and __fish_seen_subcommand_from install-helper" -l config -d 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]' -r -F
complete -c provender -n "__fish_provender_using_subcommand auth; and __fish_seen_subcommand_from install-helper" -l tool -d 'Tool to act for' -r -f -a "terraform\t'Terraform'
tofu\t'OpenTofu'
both\t'One mirror for both (only for `mirror`)'"
complete -c provender -n "__fish_provender_using_subcommand auth; and __fish_seen_subcommand_from install-helper" -l format -d 'Format of the result on stdout' -r -f -a "text\t'Text for people'
json\t'One JSON document, even if the command fails'"
complete -c provender -n "__fish_provender_using_subcommand auth; and __fish_seen_subcommand_from install-helper" -l color -d 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)' -r -f -a "auto\t'When writing to a terminal'
always\t'Always'
never\t'Never'"
complete -c provender -n "__fish_provender_using_subcommand auth; and __fish_seen_subcommand_from install-helper" -l offline -d 'Do not use the network'
complete -c provender -n "__fish_provender_using_subcommand auth; and __fish_seen_subcommand_from install-helper" -s q -l quiet -d 'Print only errors and requested output, such as the list of `versions`'
complete -c provender -n "__fish_provender_using_subcommand auth; and __fish_seen_subcommand_from install-helper" -s v -l verbose -d 'Print decisions and requests; use twice to add headers (never secrets)'
complete -c provender -n "__fish_provender_using_subcommand auth; and __fish_seen_subcommand_from install-helper" -l json -d 'Short for `--format json`'
complete -c provender -n "__fish_provender_using_subcommand auth; and __fish_seen_subcommand_from install-helper" -l no-progress -d 'Do not show progress bars'
complete -c provender -n "__fish_provender_using_subcommand auth; and __fish_seen_subcommand_from install-helper" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c provender -n "__fish_provender_using_subcommand auth; and __fish_seen_subcommand_from help" -f -a "login" -d 'Same as `provender login`'
complete -c provender -n "__fish_provender_using_subcommand auth; and __fish_seen_subcommand_from help" -f -a "logout" -d 'Same as `provender logout`'
complete -c provender -n "__fish_provender_using_subcommand auth; and __fish_seen_subcommand_from help" -f -a "status" -d 'List the credentials source used for each host, without showing tokens'
complete -c provender -n "__fish_provender_using_subcommand auth; and __fish_seen_subcommand_from help" -f -a "token" -d 'Print the token for a host, for scripts'
complete -c provender -n "__fish_provender_using_subcommand auth; and __fish_seen_subcommand_from help" -f -a "install-helper" -d 'Install `provender` as a credentials helper for `terraform` and `tofu`'
complete -c provender -n "__fish_provender_using_subcommand auth; and __fish_seen_subcommand_from help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c provender -n "__fish_provender_using_subcommand versions" -l mirror -d 'Take providers and modules from this mirror [default: `PROVENDER_MIRROR`, or else `mirror` in the project file]' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand versions" -l ca-file -d 'Trust these CA certificates besides the system\'s; repeatable' -r -F
complete -c provender -n "__fish_provender_using_subcommand versions" -l client-cert -d 'Certificate for servers that ask for one; needs `--client-key`' -r -F
complete -c provender -n "__fish_provender_using_subcommand versions" -l client-key -d 'Private key of `--client-cert`, unencrypted' -r -F
complete -c provender -n "__fish_provender_using_subcommand versions" -s C -l chdir -d 'Run as if `provender` was started in DIR (the root module)' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand versions" -l config -d 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]' -r -F
complete -c provender -n "__fish_provender_using_subcommand versions" -l tool -d 'Tool to act for' -r -f -a "terraform\t'Terraform'
tofu\t'OpenTofu'
both\t'One mirror for both (only for `mirror`)'"
complete -c provender -n "__fish_provender_using_subcommand versions" -l format -d 'Format of the result on stdout' -r -f -a "text\t'Text for people'
json\t'One JSON document, even if the command fails'"
complete -c provender -n "__fish_provender_using_subcommand versions" -l color -d 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)' -r -f -a "auto\t'When writing to a terminal'
always\t'Always'
never\t'Never'"
complete -c provender -n "__fish_provender_using_subcommand versions" -l no-mirror -d 'Ignore a configured mirror (or `PROVENDER_NO_MIRROR=1`)'
complete -c provender -n "__fish_provender_using_subcommand versions" -l offline -d 'Do not use the network'
complete -c provender -n "__fish_provender_using_subcommand versions" -s q -l quiet -d 'Print only errors and requested output, such as the list of `versions`'
complete -c provender -n "__fish_provender_using_subcommand versions" -s v -l verbose -d 'Print decisions and requests; use twice to add headers (never secrets)'
complete -c provender -n "__fish_provender_using_subcommand versions" -l json -d 'Short for `--format json`'
complete -c provender -n "__fish_provender_using_subcommand versions" -l no-progress -d 'Do not show progress bars'
complete -c provender -n "__fish_provender_using_subcommand versions" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c provender -n "__fish_provender_using_subcommand explain" -l platform -d 'Platform, e.g. `linux_amd64` [default: the current one]' -r
complete -c provender -n "__fish_provender_using_subcommand explain" -l mirror -d 'Take providers and modules from this mirror [default: `PROVENDER_MIRROR`, or else `mirror` in the project file]' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand explain" -l min-age -d 'Only choose releases at least this old, e.g. `7d` or `12h`' -r
complete -c provender -n "__fish_provender_using_subcommand explain" -l ca-file -d 'Trust these CA certificates besides the system\'s; repeatable' -r -F
complete -c provender -n "__fish_provender_using_subcommand explain" -l client-cert -d 'Certificate for servers that ask for one; needs `--client-key`' -r -F
complete -c provender -n "__fish_provender_using_subcommand explain" -l client-key -d 'Private key of `--client-cert`, unencrypted' -r -F
complete -c provender -n "__fish_provender_using_subcommand explain" -s C -l chdir -d 'Run as if `provender` was started in DIR (the root module)' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand explain" -l config -d 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]' -r -F
complete -c provender -n "__fish_provender_using_subcommand explain" -l tool -d 'Tool to act for' -r -f -a "terraform\t'Terraform'
tofu\t'OpenTofu'
both\t'One mirror for both (only for `mirror`)'"
complete -c provender -n "__fish_provender_using_subcommand explain" -l format -d 'Format of the result on stdout' -r -f -a "text\t'Text for people'
json\t'One JSON document, even if the command fails'"
complete -c provender -n "__fish_provender_using_subcommand explain" -l color -d 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)' -r -f -a "auto\t'When writing to a terminal'
always\t'Always'
never\t'Never'"
complete -c provender -n "__fish_provender_using_subcommand explain" -l no-mirror -d 'Ignore a configured mirror (or `PROVENDER_NO_MIRROR=1`)'
complete -c provender -n "__fish_provender_using_subcommand explain" -l offline -d 'Do not use the network'
complete -c provender -n "__fish_provender_using_subcommand explain" -s q -l quiet -d 'Print only errors and requested output, such as the list of `versions`'
complete -c provender -n "__fish_provender_using_subcommand explain" -s v -l verbose -d 'Print decisions and requests; use twice to add headers (never secrets)'
complete -c provender -n "__fish_provender_using_subcommand explain" -l json -d 'Short for `--format json`'
complete -c provender -n "__fish_provender_using_subcommand explain" -l no-progress -d 'Do not show progress bars'
complete -c provender -n "__fish_provender_using_subcommand explain" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c provender -n "__fish_provender_using_subcommand cache; and not __fish_seen_subcommand_from info dir verify gc clean help" -s C -l chdir -d 'Run as if `provender` was started in DIR (the root module)' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand cache; and not __fish_seen_subcommand_from info dir verify gc clean help" -l config -d 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]' -r -F
complete -c provender -n "__fish_provender_using_subcommand cache; and not __fish_seen_subcommand_from info dir verify gc clean help" -l tool -d 'Tool to act for' -r -f -a "terraform\t'Terraform'
tofu\t'OpenTofu'
both\t'One mirror for both (only for `mirror`)'"
complete -c provender -n "__fish_provender_using_subcommand cache; and not __fish_seen_subcommand_from info dir verify gc clean help" -l format -d 'Format of the result on stdout' -r -f -a "text\t'Text for people'
json\t'One JSON document, even if the command fails'"
complete -c provender -n "__fish_provender_using_subcommand cache; and not __fish_seen_subcommand_from info dir verify gc clean help" -l color -d 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)' -r -f -a "auto\t'When writing to a terminal'
always\t'Always'
never\t'Never'"
complete -c provender -n "__fish_provender_using_subcommand cache; and not __fish_seen_subcommand_from info dir verify gc clean help" -l offline -d 'Do not use the network'
complete -c provender -n "__fish_provender_using_subcommand cache; and not __fish_seen_subcommand_from info dir verify gc clean help" -s q -l quiet -d 'Print only errors and requested output, such as the list of `versions`'
complete -c provender -n "__fish_provender_using_subcommand cache; and not __fish_seen_subcommand_from info dir verify gc clean help" -s v -l verbose -d 'Print decisions and requests; use twice to add headers (never secrets)'
complete -c provender -n "__fish_provender_using_subcommand cache; and not __fish_seen_subcommand_from info dir verify gc clean help" -l json -d 'Short for `--format json`'
complete -c provender -n "__fish_provender_using_subcommand cache; and not __fish_seen_subcommand_from info dir verify gc clean help" -l no-progress -d 'Do not show progress bars'
complete -c provender -n "__fish_provender_using_subcommand cache; and not __fish_seen_subcommand_from info dir verify gc clean help" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c provender -n "__fish_provender_using_subcommand cache; and not __fish_seen_subcommand_from info dir verify gc clean help" -f -a "info" -d 'Show the contents, location and size of the package cache'
complete -c provender -n "__fish_provender_using_subcommand cache; and not __fish_seen_subcommand_from info dir verify gc clean help" -f -a "dir" -d 'Print the directory of the package cache'
complete -c provender -n "__fish_provender_using_subcommand cache; and not __fish_seen_subcommand_from info dir verify gc clean help" -f -a "verify" -d 'Check every file in the package cache for damage'
complete -c provender -n "__fish_provender_using_subcommand cache; and not __fish_seen_subcommand_from info dir verify gc clean help" -f -a "gc" -d 'Delete packages from the cache'
complete -c provender -n "__fish_provender_using_subcommand cache; and not __fish_seen_subcommand_from info dir verify gc clean help" -f -a "clean" -d 'Delete all packages from the cache'
complete -c provender -n "__fish_provender_using_subcommand cache; and not __fish_seen_subcommand_from info dir verify gc clean help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from info" -l cache-dir -d 'Directory of the package cache (or `PROVENDER_CACHE_DIR`) [default: `provender` in the user\'s cache directory]' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from info" -s C -l chdir -d 'Run as if `provender` was started in DIR (the root module)' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from info" -l config -d 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]' -r -F
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from info" -l tool -d 'Tool to act for' -r -f -a "terraform\t'Terraform'
tofu\t'OpenTofu'
both\t'One mirror for both (only for `mirror`)'"
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from info" -l format -d 'Format of the result on stdout' -r -f -a "text\t'Text for people'
json\t'One JSON document, even if the command fails'"
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from info" -l color -d 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)' -r -f -a "auto\t'When writing to a terminal'
always\t'Always'
never\t'Never'"
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from info" -l offline -d 'Do not use the network'
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from info" -s q -l quiet -d 'Print only errors and requested output, such as the list of `versions`'
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from info" -s v -l verbose -d 'Print decisions and requests; use twice to add headers (never secrets)'
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from info" -l json -d 'Short for `--format json`'
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from info" -l no-progress -d 'Do not show progress bars'
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from info" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from dir" -l cache-dir -d 'Directory of the package cache (or `PROVENDER_CACHE_DIR`) [default: `provender` in the user\'s cache directory]' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from dir" -s C -l chdir -d 'Run as if `provender` was started in DIR (the root module)' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from dir" -l config -d 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]' -r -F
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from dir" -l tool -d 'Tool to act for' -r -f -a "terraform\t'Terraform'
tofu\t'OpenTofu'
both\t'One mirror for both (only for `mirror`)'"
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from dir" -l format -d 'Format of the result on stdout' -r -f -a "text\t'Text for people'
json\t'One JSON document, even if the command fails'"
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from dir" -l color -d 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)' -r -f -a "auto\t'When writing to a terminal'
always\t'Always'
never\t'Never'"
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from dir" -l offline -d 'Do not use the network'
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from dir" -s q -l quiet -d 'Print only errors and requested output, such as the list of `versions`'
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from dir" -s v -l verbose -d 'Print decisions and requests; use twice to add headers (never secrets)'
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from dir" -l json -d 'Short for `--format json`'
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from dir" -l no-progress -d 'Do not show progress bars'
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from dir" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from verify" -s j -l jobs -d 'Packages to download or check at the same time [default: 24]' -r
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from verify" -l cache-dir -d 'Directory of the package cache (or `PROVENDER_CACHE_DIR`) [default: `provender` in the user\'s cache directory]' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from verify" -s C -l chdir -d 'Run as if `provender` was started in DIR (the root module)' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from verify" -l config -d 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]' -r -F
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from verify" -l tool -d 'Tool to act for' -r -f -a "terraform\t'Terraform'
tofu\t'OpenTofu'
both\t'One mirror for both (only for `mirror`)'"
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from verify" -l format -d 'Format of the result on stdout' -r -f -a "text\t'Text for people'
json\t'One JSON document, even if the command fails'"
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from verify" -l color -d 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)' -r -f -a "auto\t'When writing to a terminal'
always\t'Always'
never\t'Never'"
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from verify" -l offline -d 'Do not use the network'
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from verify" -s q -l quiet -d 'Print only errors and requested output, such as the list of `versions`'
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from verify" -s v -l verbose -d 'Print decisions and requests; use twice to add headers (never secrets)'
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from verify" -l json -d 'Short for `--format json`'
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from verify" -l no-progress -d 'Do not show progress bars'
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from verify" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from gc" -l max-size -d 'Delete the least recently used packages until the cache is at most SIZE, e.g. `5GiB`' -r
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from gc" -l unused-for -d 'Delete packages that were not used for this long, e.g. `30d` or `2h`' -r
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from gc" -l cache-dir -d 'Directory of the package cache (or `PROVENDER_CACHE_DIR`) [default: `provender` in the user\'s cache directory]' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from gc" -s C -l chdir -d 'Run as if `provender` was started in DIR (the root module)' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from gc" -l config -d 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]' -r -F
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from gc" -l tool -d 'Tool to act for' -r -f -a "terraform\t'Terraform'
tofu\t'OpenTofu'
both\t'One mirror for both (only for `mirror`)'"
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from gc" -l format -d 'Format of the result on stdout' -r -f -a "text\t'Text for people'
json\t'One JSON document, even if the command fails'"
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from gc" -l color -d 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)' -r -f -a "auto\t'When writing to a terminal'
always\t'Always'
never\t'Never'"
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from gc" -l dry-run -d 'List the packages to delete, and delete nothing'
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from gc" -l check -d 'Like `--dry-run`, but exit with 11 if a package would be deleted'
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from gc" -l offline -d 'Do not use the network'
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from gc" -s q -l quiet -d 'Print only errors and requested output, such as the list of `versions`'
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from gc" -s v -l verbose -d 'Print decisions and requests; use twice to add headers (never secrets)'
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from gc" -l json -d 'Short for `--format json`'
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from gc" -l no-progress -d 'Do not show progress bars'
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from gc" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from clean" -l cache-dir -d 'Directory of the package cache (or `PROVENDER_CACHE_DIR`) [default: `provender` in the user\'s cache directory]' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from clean" -s C -l chdir -d 'Run as if `provender` was started in DIR (the root module)' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from clean" -l config -d 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]' -r -F
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from clean" -l tool -d 'Tool to act for' -r -f -a "terraform\t'Terraform'
tofu\t'OpenTofu'
both\t'One mirror for both (only for `mirror`)'"
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from clean" -l format -d 'Format of the result on stdout' -r -f -a "text\t'Text for people'
json\t'One JSON document, even if the command fails'"
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from clean" -l color -d 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)' -r -f -a "auto\t'When writing to a terminal'
always\t'Always'
never\t'Never'"
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from clean" -l offline -d 'Do not use the network'
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from clean" -s q -l quiet -d 'Print only errors and requested output, such as the list of `versions`'
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from clean" -s v -l verbose -d 'Print decisions and requests; use twice to add headers (never secrets)'
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from clean" -l json -d 'Short for `--format json`'
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from clean" -l no-progress -d 'Do not show progress bars'
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from clean" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from help" -f -a "info" -d 'Show the contents, location and size of the package cache'
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from help" -f -a "dir" -d 'Print the directory of the package cache'
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from help" -f -a "verify" -d 'Check every file in the package cache for damage'
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from help" -f -a "gc" -d 'Delete packages from the cache'
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from help" -f -a "clean" -d 'Delete all packages from the cache'
complete -c provender -n "__fish_provender_using_subcommand cache; and __fish_seen_subcommand_from help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c provender -n "__fish_provender_using_subcommand completions" -l format -d 'Format of the result on stdout' -r -f -a "text\t'Text for people'
json\t'One JSON document, even if the command fails'"
complete -c provender -n "__fish_provender_using_subcommand completions" -s C -l chdir -d 'Run as if `provender` was started in DIR (the root module)' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand completions" -l config -d 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]' -r -F
complete -c provender -n "__fish_provender_using_subcommand completions" -l tool -d 'Tool to act for' -r -f -a "terraform\t'Terraform'
tofu\t'OpenTofu'
both\t'One mirror for both (only for `mirror`)'"
complete -c provender -n "__fish_provender_using_subcommand completions" -l color -d 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)' -r -f -a "auto\t'When writing to a terminal'
always\t'Always'
never\t'Never'"
complete -c provender -n "__fish_provender_using_subcommand completions" -l json
complete -c provender -n "__fish_provender_using_subcommand completions" -l offline -d 'Do not use the network'
complete -c provender -n "__fish_provender_using_subcommand completions" -s q -l quiet -d 'Print only errors and requested output, such as the list of `versions`'
complete -c provender -n "__fish_provender_using_subcommand completions" -s v -l verbose -d 'Print decisions and requests; use twice to add headers (never secrets)'
complete -c provender -n "__fish_provender_using_subcommand completions" -l no-progress -d 'Do not show progress bars'
complete -c provender -n "__fish_provender_using_subcommand completions" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c provender -n "__fish_provender_using_subcommand man" -l format -d 'Format of the result on stdout' -r -f -a "text\t'Text for people'
json\t'One JSON document, even if the command fails'"
complete -c provender -n "__fish_provender_using_subcommand man" -s C -l chdir -d 'Run as if `provender` was started in DIR (the root module)' -r -f -a "(__fish_complete_directories)"
complete -c provender -n "__fish_provender_using_subcommand man" -l config -d 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]' -r -F
complete -c provender -n "__fish_provender_using_subcommand man" -l tool -d 'Tool to act for' -r -f -a "terraform\t'Terraform'
tofu\t'OpenTofu'
both\t'One mirror for both (only for `mirror`)'"
complete -c provender -n "__fish_provender_using_subcommand man" -l color -d 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)' -r -f -a "auto\t'When writing to a terminal'
always\t'Always'
never\t'Never'"
complete -c provender -n "__fish_provender_using_subcommand man" -l json
complete -c provender -n "__fish_provender_using_subcommand man" -l offline -d 'Do not use the network'
complete -c provender -n "__fish_provender_using_subcommand man" -s q -l quiet -d 'Print only errors and requested output, such as the list of `versions`'
complete -c provender -n "__fish_provender_using_subcommand man" -s v -l verbose -d 'Print decisions and requests; use twice to add headers (never secrets)'
complete -c provender -n "__fish_provender_using_subcommand man" -l no-progress -d 'Do not show progress bars'
complete -c provender -n "__fish_provender_using_subcommand man" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c provender -n "__fish_provender_using_subcommand help; and not __fish_seen_subcommand_from install lock verify mirror login check upgrade exec outdated diff tree list serve publish logout auth versions explain cache completions man help" -f -a "install" -d 'Install providers and modules, as `terraform init` does'
complete -c provender -n "__fish_provender_using_subcommand help; and not __fish_seen_subcommand_from install lock verify mirror login check upgrade exec outdated diff tree list serve publish logout auth versions explain cache completions man help" -f -a "lock" -d 'Lock providers, for several platforms at once, and modules'
complete -c provender -n "__fish_provender_using_subcommand help; and not __fish_seen_subcommand_from install lock verify mirror login check upgrade exec outdated diff tree list serve publish logout auth versions explain cache completions man help" -f -a "verify" -d 'Verify lock files and installed packages'
complete -c provender -n "__fish_provender_using_subcommand help; and not __fish_seen_subcommand_from install lock verify mirror login check upgrade exec outdated diff tree list serve publish logout auth versions explain cache completions man help" -f -a "mirror" -d 'Add providers and modules to a mirror'
complete -c provender -n "__fish_provender_using_subcommand help; and not __fish_seen_subcommand_from install lock verify mirror login check upgrade exec outdated diff tree list serve publish logout auth versions explain cache completions man help" -f -a "login" -d 'Log in to a registry, also for `terraform` and `tofu`'
complete -c provender -n "__fish_provender_using_subcommand help; and not __fish_seen_subcommand_from install lock verify mirror login check upgrade exec outdated diff tree list serve publish logout auth versions explain cache completions man help" -f -a "check" -d 'Check the lock files of a pull request'
complete -c provender -n "__fish_provender_using_subcommand help; and not __fish_seen_subcommand_from install lock verify mirror login check upgrade exec outdated diff tree list serve publish logout auth versions explain cache completions man help" -f -a "upgrade" -d 'Upgrade the versions in the configuration, and lock them'
complete -c provender -n "__fish_provender_using_subcommand help; and not __fish_seen_subcommand_from install lock verify mirror login check upgrade exec outdated diff tree list serve publish logout auth versions explain cache completions man help" -f -a "exec" -d 'Run a command whose `terraform init` uses `provender`'
complete -c provender -n "__fish_provender_using_subcommand help; and not __fish_seen_subcommand_from install lock verify mirror login check upgrade exec outdated diff tree list serve publish logout auth versions explain cache completions man help" -f -a "outdated" -d 'Show which providers and modules have newer versions'
complete -c provender -n "__fish_provender_using_subcommand help; and not __fish_seen_subcommand_from install lock verify mirror login check upgrade exec outdated diff tree list serve publish logout auth versions explain cache completions man help" -f -a "diff" -d 'Show which locked packages differ between git revisions'
complete -c provender -n "__fish_provender_using_subcommand help; and not __fish_seen_subcommand_from install lock verify mirror login check upgrade exec outdated diff tree list serve publish logout auth versions explain cache completions man help" -f -a "tree" -d 'Show the modules and providers of a root module as a tree'
complete -c provender -n "__fish_provender_using_subcommand help; and not __fish_seen_subcommand_from install lock verify mirror login check upgrade exec outdated diff tree list serve publish logout auth versions explain cache completions man help" -f -a "list" -d 'List locked and installed packages, or print an SBOM'
complete -c provender -n "__fish_provender_using_subcommand help; and not __fish_seen_subcommand_from install lock verify mirror login check upgrade exec outdated diff tree list serve publish logout auth versions explain cache completions man help" -f -a "serve" -d 'Serve a mirror to unmodified `terraform`, `tofu` and `git`'
complete -c provender -n "__fish_provender_using_subcommand help; and not __fish_seen_subcommand_from install lock verify mirror login check upgrade exec outdated diff tree list serve publish logout auth versions explain cache completions man help" -f -a "publish" -d 'Publish your own module or provider'
complete -c provender -n "__fish_provender_using_subcommand help; and not __fish_seen_subcommand_from install lock verify mirror login check upgrade exec outdated diff tree list serve publish logout auth versions explain cache completions man help" -f -a "logout" -d 'Remove the stored token of a host'
complete -c provender -n "__fish_provender_using_subcommand help; and not __fish_seen_subcommand_from install lock verify mirror login check upgrade exec outdated diff tree list serve publish logout auth versions explain cache completions man help" -f -a "auth" -d 'Manage credentials: `status`, `token`, `install-helper`'
complete -c provender -n "__fish_provender_using_subcommand help; and not __fish_seen_subcommand_from install lock verify mirror login check upgrade exec outdated diff tree list serve publish logout auth versions explain cache completions man help" -f -a "versions" -d 'List the available versions of a provider, module or repository'
complete -c provender -n "__fish_provender_using_subcommand help; and not __fish_seen_subcommand_from install lock verify mirror login check upgrade exec outdated diff tree list serve publish logout auth versions explain cache completions man help" -f -a "explain" -d 'Show where a provider would be downloaded from, and why'
complete -c provender -n "__fish_provender_using_subcommand help; and not __fish_seen_subcommand_from install lock verify mirror login check upgrade exec outdated diff tree list serve publish logout auth versions explain cache completions man help" -f -a "cache" -d 'Manage the cache: `info`, `dir`, `verify`, `gc`, `clean`'
complete -c provender -n "__fish_provender_using_subcommand help; and not __fish_seen_subcommand_from install lock verify mirror login check upgrade exec outdated diff tree list serve publish logout auth versions explain cache completions man help" -f -a "completions" -d 'Print the completion script for a shell'
complete -c provender -n "__fish_provender_using_subcommand help; and not __fish_seen_subcommand_from install lock verify mirror login check upgrade exec outdated diff tree list serve publish logout auth versions explain cache completions man help" -f -a "man" -d 'Print the manual page, or write all pages into a directory'
complete -c provender -n "__fish_provender_using_subcommand help; and not __fish_seen_subcommand_from install lock verify mirror login check upgrade exec outdated diff tree list serve publish logout auth versions explain cache completions man help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c provender -n "__fish_provender_using_subcommand help; and __fish_seen_subcommand_from mirror" -f -a "list" -d 'List the providers and modules in a mirror'
complete -c provender -n "__fish_provender_using_subcommand help; and __fish_seen_subcommand_from mirror" -f -a "verify" -d 'Verify a mirror, or check that it has the locked packages'
complete -c provender -n "__fish_provender_using_subcommand help; and __fish_seen_subcommand_from mirror" -f -a "prune" -d 'Remove unused versions from a mirror'
complete -c provender -n "__fish_provender_using_subcommand help; and __fish_seen_subcommand_from mirror" -f -a "delete" -d 'Delete a published version, or the files of a denied package'
complete -c provender -n "__fish_provender_using_subcommand help; and __fish_seen_subcommand_from mirror" -f -a "copy" -d 'Copy everything from one mirror to another'
complete -c provender -n "__fish_provender_using_subcommand help; and __fish_seen_subcommand_from mirror" -f -a "export" -d 'Write a mirror into one file, to cross an air gap'
complete -c provender -n "__fish_provender_using_subcommand help; and __fish_seen_subcommand_from mirror" -f -a "import" -d 'Verify an exported file, and add its contents to a mirror'
complete -c provender -n "__fish_provender_using_subcommand help; and __fish_seen_subcommand_from mirror" -f -a "receipt" -d 'List a mirror\'s packages in a file, for `export --since`'
complete -c provender -n "__fish_provender_using_subcommand help; and __fish_seen_subcommand_from mirror" -f -a "settings" -d 'Print the settings for clients of a mirror on a web server'
complete -c provender -n "__fish_provender_using_subcommand help; and __fish_seen_subcommand_from auth" -f -a "login" -d 'Same as `provender login`'
complete -c provender -n "__fish_provender_using_subcommand help; and __fish_seen_subcommand_from auth" -f -a "logout" -d 'Same as `provender logout`'
complete -c provender -n "__fish_provender_using_subcommand help; and __fish_seen_subcommand_from auth" -f -a "status" -d 'List the credentials source used for each host, without showing tokens'
complete -c provender -n "__fish_provender_using_subcommand help; and __fish_seen_subcommand_from auth" -f -a "token" -d 'Print the token for a host, for scripts'
complete -c provender -n "__fish_provender_using_subcommand help; and __fish_seen_subcommand_from auth" -f -a "install-helper" -d 'Install `provender` as a credentials helper for `terraform` and `tofu`'
complete -c provender -n "__fish_provender_using_subcommand help; and __fish_seen_subcommand_from cache" -f -a "info" -d 'Show the contents, location and size of the package cache'
complete -c provender -n "__fish_provender_using_subcommand help; and __fish_seen_subcommand_from cache" -f -a "dir" -d 'Print the directory of the package cache'
complete -c provender -n "__fish_provender_using_subcommand help; and __fish_seen_subcommand_from cache" -f -a "verify" -d 'Check every file in the package cache for damage'
complete -c provender -n "__fish_provender_using_subcommand help; and __fish_seen_subcommand_from cache" -f -a "gc" -d 'Delete packages from the cache'
complete -c provender -n "__fish_provender_using_subcommand help; and __fish_seen_subcommand_from cache" -f -a "clean" -d 'Delete all packages from the cache'
