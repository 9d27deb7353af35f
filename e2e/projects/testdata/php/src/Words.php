<?php
namespace Shop;

class Words
{
    public static function page(): string
    {
        return '"one" as ' . posix_getpwuid(posix_geteuid())['name'] . ', ' . bcadd('1', '2');
    }
}
