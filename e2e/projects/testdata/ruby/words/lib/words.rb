require "etc"

PAGE = %("one" as #{Etc.getpwuid.name})
