# shellcheck shell=bash
# Sourced by every fake: logs its arguments, one shell-quoted call per line. It never forks, so that
# it can spy on any command.

printf -v call '%q ' "${0##*/}" "$@"
echo "${call% }" >>/fake/calls
